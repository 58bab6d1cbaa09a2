// Serves the Git repositories of a directory over HTTP: git-server ADDRESS DIRECTORY.
//
// Flux speaks only Git's smart protocol, which a server of static files lacks.
package main

import (
	"log"
	"net/http"
	"net/http/cgi"
	"os"
	"os/exec"
)

func main() {
	if len(os.Args) != 3 {
		log.Fatal("usage: git-server ADDRESS DIRECTORY")
	}
	git, err := exec.LookPath("git")
	if err != nil {
		log.Fatalf("failed to find git: %v", err)
	}

	backend := &cgi.Handler{
		Path: git,
		Args: []string{"http-backend"},
		Env:  []string{"GIT_PROJECT_ROOT=" + os.Args[2], "GIT_HTTP_EXPORT_ALL=1"},
	}
	log.Fatal(http.ListenAndServe(os.Args[1], backend))
}
