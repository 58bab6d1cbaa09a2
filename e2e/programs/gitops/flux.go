// The platform around the operator, for the stage `gitops`.
//
//	program apply|wait|prune NAMESPACE < MANIFESTS    one step of a Flux Kustomization, with Flux's own library
//	program delay DURATION FILE                       an admission webhook that makes writes slow
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/polling"
	"github.com/fluxcd/cli-utils/pkg/object"
	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/utils"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if os.Args[1] == "delay" {
		delay(must(time.ParseDuration(os.Args[2])), os.Args[3])
	}
	objects := must(utils.ReadObjects(os.Stdin))
	for _, one := range objects {
		one.SetNamespace(os.Args[2])
	}
	kube := must(client.New(must(config.GetConfig()), client.Options{}))
	owner := ssa.Owner{Field: "kustomize-controller", Group: "kustomize.toolkit.fluxcd.io"}
	manager := ssa.NewResourceManager(kube, polling.NewStatusPoller(kube, kube.RESTMapper(), polling.Options{}), owner)
	manager.SetOwnerLabels(objects, "kafka", "flux-system")

	switch os.Args[1] {
	case "apply":
		options := ssa.DefaultApplyOptions()
		options.Cleanup.FieldManagers = []ssa.FieldManager{
			{Name: "kubectl", OperationType: meta.ManagedFieldsOperationApply},
			{Name: "kubectl", OperationType: meta.ManagedFieldsOperationUpdate},
		}
		fmt.Println(must(manager.ApplyAllStaged(context.Background(), objects, options)))
	case "wait":
		options := ssa.WaitOptions{Interval: time.Second, Timeout: 5 * time.Minute, FailFast: true}
		check(manager.WaitForSet(object.UnstructuredSetToObjMetadataSet(objects), options))
	case "prune":
		fmt.Println(must(manager.DeleteAll(context.Background(), objects, ssa.DefaultDeleteOptions())))
	default:
		log.Fatalf("unknown step %q: use apply, wait, prune or delay", os.Args[1])
	}
}
