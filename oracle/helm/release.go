package main

import "errors"

// composition needs helm-controller, which only the module in controller/ has.
func composition(*request) (answer, error) {
	return answer{}, errors.New(`op "release" requires the program in oracle/helm/controller`)
}
