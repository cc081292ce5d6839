// Command ciliumoracle evaluates connections between pods with Cilium's policy engine.
//
// It reads one JSON request per line and writes one JSON response per line; see ../README.md.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"

	"github.com/cilium/cilium/pkg/identity"
	"github.com/cilium/cilium/pkg/identity/identitymanager"
	"github.com/cilium/cilium/pkg/k8s"
	ciliumv2 "github.com/cilium/cilium/pkg/k8s/apis/cilium.io/v2"
	corev1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/core/v1"
	networkingv1 "github.com/cilium/cilium/pkg/k8s/slim/k8s/api/networking/v1"
	"github.com/cilium/cilium/pkg/labels"
	"github.com/cilium/cilium/pkg/labelsfilter"
	"github.com/cilium/cilium/pkg/option"
	"github.com/cilium/cilium/pkg/policy"
	"github.com/cilium/cilium/pkg/policy/api"
	policytypes "github.com/cilium/cilium/pkg/policy/types"
	policyutils "github.com/cilium/cilium/pkg/policy/utils"
	testpolicy "github.com/cilium/cilium/pkg/testutils/policy"
	"github.com/cilium/cilium/pkg/types"
	"github.com/cilium/cilium/pkg/u8proto"
)

const (
	clusterName = "default"
	// Lower numbers are reserved for entities.
	firstPodIdentity = 1000
)

var logger = slog.New(slog.DiscardHandler)

type request struct {
	Namespaces  []corev1.Namespace `json:"namespaces"`
	Pods        []corev1.Pod       `json:"pods"`
	Policies    []json.RawMessage  `json:"policies"`
	Connections []connection       `json:"connections"`
}

// connection is a TCP connection between two pods, each named `namespace/name`.
type connection struct {
	Client string `json:"client"`
	Server string `json:"server"`
	Port   uint16 `json:"port"`
}

type response struct {
	Denied []connection `json:"denied"`
	// Rejected has the errors for invalid policies, which the agent ignores.
	Rejected []string `json:"rejected"`
}

// endpoints stands in for the agent's identity allocator and IP cache.
type endpoints struct {
	identities map[string]*identity.Identity
	tcpPorts   map[string]map[string]uint16
	namedPorts types.NamedPortMultiMap
}

func (e *endpoints) GetNamedPorts() types.NamedPortMultiMap { return e.namedPorts }

func newEndpoints(req *request) (*endpoints, error) {
	namespaces := map[string]*corev1.Namespace{}
	for _, namespace := range req.Namespaces {
		namespaces[namespace.Name] = &namespace
	}
	namedPorts := types.NewNamedPortMultiMap()
	result := &endpoints{
		identities: map[string]*identity.Identity{},
		tcpPorts:   map[string]map[string]uint16{},
		namedPorts: namedPorts,
	}
	for index, pod := range req.Pods {
		namespace, found := namespaces[pod.Namespace]
		if !found {
			return nil, fmt.Errorf("unknown namespace %q", pod.Namespace)
		}
		ports, podLabels := k8s.GetPodMetadata(logger, namespace, &pod)
		identityLabels, _ := labelsfilter.Filter(labels.Map2Labels(podLabels, labels.LabelSourceK8s))
		number := identity.NumericIdentity(firstPodIdentity + index)
		namedPorts.Update(number, nil, ports)

		key := pod.Namespace + "/" + pod.Name
		result.identities[key] = identity.NewIdentity(number, identityLabels)
		result.tcpPorts[key] = map[string]uint16{}
		for name, port := range ports {
			if port.Proto == u8proto.TCP {
				result.tcpPorts[key][name] = port.Port
			}
		}
	}
	return result, nil
}

// parsePolicy converts a policy object as the agent's watchers do.
func parsePolicy(object json.RawMessage) (policytypes.PolicyEntries, error) {
	var header struct{ Kind string }
	if err := json.Unmarshal(object, &header); err != nil {
		return nil, err
	}
	if header.Kind == "NetworkPolicy" {
		var parsed networkingv1.NetworkPolicy
		if err := json.Unmarshal(object, &parsed); err != nil {
			return nil, err
		}
		return k8s.ParseNetworkPolicy(logger, clusterName, &parsed)
	}
	// The agent represents a cluster-wide policy as this type without a namespace.
	var parsed ciliumv2.CiliumNetworkPolicy
	if err := json.Unmarshal(object, &parsed); err != nil {
		return nil, err
	}
	rules, err := parsed.Parse(logger, clusterName)
	if err != nil {
		return nil, err
	}
	return policyutils.RulesToPolicyEntries(rules), nil
}

func evaluate(req *request) (*response, error) {
	pods, err := newEndpoints(req)
	if err != nil {
		return nil, err
	}
	identities := identity.ListReservedIdentities()
	for _, pod := range pods.identities {
		identities[pod.ID] = pod.LabelArray
	}
	manager := identitymanager.NewIDManager(logger)
	repository := policy.NewPolicyRepository(logger, identities, nil, nil, manager, testpolicy.NewPolicyMetricsNoop())
	repository.SetNamedPortsGetter(pods)
	manager.Subscribe(testpolicy.SelectorCacheObserver{Cache: repository.GetSubjectSelectorCache()})
	for _, pod := range pods.identities {
		manager.Add(pod)
	}

	result := &response{Denied: []connection{}, Rejected: []string{}}
	for _, object := range req.Policies {
		entries, err := parsePolicy(object)
		if err != nil {
			result.Rejected = append(result.Rejected, err.Error())
			continue
		}
		repository.MustAddPolicyEntries(entries)
	}
	for _, attempt := range req.Connections {
		flow := policytypes.Flow{
			From:          pods.identities[attempt.Client],
			To:            pods.identities[attempt.Server],
			Proto:         u8proto.TCP,
			Dport:         attempt.Port,
			NamedPortsTCP: pods.tcpPorts[attempt.Server],
		}
		if flow.From == nil || flow.To == nil {
			return nil, fmt.Errorf("unknown pod in connection %v", attempt)
		}
		verdict, _, _, err := policy.LookupFlow(logger, repository, manager, flow)
		if err != nil {
			return nil, err
		}
		if !verdict.Allowed() {
			result.Denied = append(result.Denied, attempt)
		}
	}
	return result, nil
}

func serve(input *json.Decoder, output *json.Encoder) error {
	for {
		var req request
		if err := input.Decode(&req); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		result, err := evaluate(&req)
		if err != nil {
			return err
		}
		if err := output.Encode(result); err != nil {
			return err
		}
	}
}

func main() {
	option.Config.ClusterName = clusterName
	api.InitEntities(clusterName)
	policy.SetPolicyEnabled(option.DefaultEnforcement)
	if err := labelsfilter.ParseLabelPrefixCfg(logger, nil, nil, ""); err != nil {
		log.Fatal(err)
	}
	if err := serve(json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)); err != nil {
		log.Fatal(err)
	}
}
