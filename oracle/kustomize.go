package main

import (
	"encoding/json"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resmap"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/kustomize/kyaml/openapi"
)

// kustomizeBuild is a plain `kustomize build` of a directory on disk or of the
// files in the request, with plugins disabled.
func kustomizeBuild(r *request) (answer, error) {
	options := krusty.MakeDefaultOptions()
	options.Reorder = krusty.ReorderOption(r.Reorder)
	options.AddManagedbyLabel = r.ManagedByLabel
	switch r.LoadRestrictor {
	case "", "root":
	case "none":
		options.LoadRestrictions = types.LoadRestrictionsNone
	default:
		return answer{}, fmt.Errorf("unknown loadRestrictor %q", r.LoadRestrictor)
	}
	fs, target, err := tree(r)
	if err != nil {
		return answer{}, err
	}
	// The schema is global state that a build can change, whereas the CLI starts fresh. Reloading
	// it is slower than most builds, so do it only when needed.
	if mayChangeSchema(r) {
		openapi.ResetOpenAPI()
		defer openapi.ResetOpenAPI()
	}
	built, err := krusty.MakeKustomizer(options).Run(fs, target)
	if err != nil {
		return answer{}, err
	}
	return resources(built)
}

// mayChangeSchema reports whether any file may specify a schema.
func mayChangeSchema(r *request) bool {
	for _, text := range r.Files {
		if strings.Contains(strings.ToLower(text), "openapi") {
			return true
		}
	}
	for _, data := range r.FilesBase64 {
		if strings.Contains(strings.ToLower(string(data)), "openapi") {
			return true
		}
	}
	return r.Root != ""
}

// tree is the file system of a request and the target in it.
func tree(r *request) (filesys.FileSystem, string, error) {
	if r.Root != "" {
		return filesys.MakeFsOnDisk(), filepath.Join(r.Root, r.Path), nil
	}
	fs := filesys.MakeFsInMemory()
	for name, text := range r.Files {
		if err := fs.WriteFile(path.Join("/", name), []byte(text)); err != nil {
			return nil, "", err
		}
	}
	for name, data := range r.FilesBase64 {
		if err := fs.WriteFile(path.Join("/", name), data); err != nil {
			return nil, "", err
		}
	}
	return fs, path.Join("/", r.Path), nil
}

// resources returns a build's result as YAML and as one JSON object per resource.
func resources(built resmap.ResMap) (answer, error) {
	text, err := built.AsYaml()
	if err != nil {
		return answer{}, err
	}
	objects := make([]json.RawMessage, 0, built.Size())
	for _, res := range built.Resources() {
		object, err := res.MarshalJSON()
		if err != nil {
			return answer{}, err
		}
		objects = append(objects, object)
	}
	return answer{Output: string(text), Objects: objects}, nil
}
