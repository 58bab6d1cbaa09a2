package main

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	admission "k8s.io/api/admission/v1"
)

// delay allows every request after a pause, forever. It listens on loopback, and writes its clientConfig to file.
func delay(pause time.Duration, file string) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		var review admission.AdmissionReview
		if err := json.NewDecoder(request.Body).Decode(&review); err != nil {
			http.Error(response, err.Error(), http.StatusBadRequest)
			return
		}
		time.Sleep(pause)
		review.Request, review.Response = nil, &admission.AdmissionResponse{UID: review.Request.UID, Allowed: true}
		response.Header().Set("Content-Type", "application/json")
		// The API server may have given up.
		_ = json.NewEncoder(response).Encode(review)
	}))
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	check(os.WriteFile(file, must(json.Marshal(map[string]any{"url": server.URL, "caBundle": ca})), 0o600))
	select {}
}
