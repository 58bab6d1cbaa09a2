import com.fasterxml.jackson.databind.JsonNode;

/**
 * The connection that a request is sent on. With a user it logs in on the listener's SASL counterpart. With a name it
 * goes there too but does not log in, so that requests with the same name can spell out a handshake.
 */
record Route(String listener, String user, String mechanism, String password, String name) {
    static final Route BROKER = new Route("broker", "", "", "", "");

    static Route of(JsonNode request) {
        return new Route(request.path("listener").asText("broker"), request.path("user").asText(""),
            request.path("mechanism").asText("PLAIN"), request.path("password").asText("secret"),
            request.path("connection").asText(""));
    }

    Route withListener(String listener) {
        return new Route(listener, user, mechanism, password, name);
    }

    Route withUser(String user) {
        return new Route(listener, user, mechanism, password, name);
    }

    Route withMechanism(String mechanism) {
        return new Route(listener, user, mechanism, password, name);
    }

    boolean needsSasl() {
        return !user.isEmpty() || !name.isEmpty();
    }
}
