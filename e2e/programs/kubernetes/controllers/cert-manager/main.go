// cert-manager's controllers for certificates and for the issuers CA and SelfSigned, against the cluster of KUBECONFIG.
//
// cert-manager publishes its controllers in its Go module, but not the program that starts them. This program starts
// them as that one does, without leader election and without the issuers that talk to other servers.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/cert-manager/cert-manager/pkg/controller"

	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/approver"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/ca"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificaterequests/selfsigned"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/issuing"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/keymanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/readiness"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/requestmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/revisionmanager"
	_ "github.com/cert-manager/cert-manager/pkg/controller/certificates/trigger"
	_ "github.com/cert-manager/cert-manager/pkg/controller/issuers"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/ca"
	_ "github.com/cert-manager/cert-manager/pkg/issuer/selfsigned"
)

const workers = 2

func main() {
	ctx := context.Background()
	options := controller.ContextOptions{Kubeconfig: os.Getenv("KUBECONFIG")}
	options.CertificateRequestMinimumBackoffDuration = time.Hour
	options.CertificateRequestMaximumBackoffDuration = 32 * time.Hour

	factory, err := controller.NewContextFactory(ctx, options)
	if err != nil {
		log.Fatalf("failed to connect to the API server: %v", err)
	}
	shared, err := factory.Build()
	if err != nil {
		log.Fatalf("failed to create the clients: %v", err)
	}

	for name, create := range controller.Known() {
		created, err := create(factory)
		if err != nil {
			log.Fatalf("failed to create the controller %s: %v", name, err)
		}
		go func() {
			log.Fatalf("the controller %s stopped: %v", name, created.Run(workers, ctx))
		}()
	}

	// After the controllers: a factory starts only the informers that have been requested from it.
	shared.SharedInformerFactory.Start(ctx.Done())
	shared.KubeSharedInformerFactory.Start(ctx.Done())
	select {}
}
