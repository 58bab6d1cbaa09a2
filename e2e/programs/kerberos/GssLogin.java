import com.sun.security.auth.module.Krb5LoginModule;
import java.io.*;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.security.PrivilegedExceptionAction;
import java.util.Date;
import java.util.Map;
import javax.security.auth.Subject;
import javax.security.auth.kerberos.KerberosTicket;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.common.utils.Utils;
import org.ietf.jgss.*;

/** One SASL/GSSAPI login (RFC 4752) whose first token can be presented later, or twice. It never retries. */
final class GssLogin {
    private static final String KERBEROS_OID = "1.2.840.113554.1.2.2";
    private static final byte[] NO_SECURITY_LAYER = {1, 0, 0, 0};
    private static final int TIMEOUT_MS = 60_000;

    private final GSSContext context;
    private final byte[] firstToken;

    /** Gets a new ticket for `service`, which is a principal with its realm. */
    GssLogin(String keytab, String principal, String service, boolean isMutual) throws Exception {
        Subject subject = new Subject();
        Krb5LoginModule module = new Krb5LoginModule();
        module.initialize(subject, null, null,
                Map.of("useKeyTab", "true", "doNotPrompt", "true", "keyTab", keytab, "principal", principal));
        module.login();
        module.commit();
        if (subject.getPrivateCredentials(KerberosTicket.class).iterator().next().getAuthTime().after(new Date())) {
            // In the second of the login the KDC omits a ticket's start time, and the JDK then checks none.
            Thread.sleep(1100);
        }
        GSSManager manager = GSSManager.getInstance();
        GSSName name = manager.createName(service, GSSName.NT_USER_NAME);
        context = manager.createContext(name, new Oid(KERBEROS_OID), null, GSSContext.DEFAULT_LIFETIME);
        context.requestMutualAuth(isMutual);
        PrivilegedExceptionAction<byte[]> start = () -> context.initSecContext(new byte[0], 0, 0);
        firstToken = Subject.doAs(subject, start);
    }

    /** Returns the connection's principal, `refused` for error 58, or `closed`. */
    String present(String address) throws Exception {
        try (Socket socket = new Socket(Utils.getHost(address), Utils.getPort(address))) {
            socket.setSoTimeout(TIMEOUT_MS);
            send(socket, new SaslHandshakeRequest.Builder(new SaslHandshakeRequestData().setMechanism("GSSAPI")));
            try {
                return logIn(socket);
            } catch (SaslAuthenticationException refusal) {
                return "refused";
            } catch (EOFException | SocketException end) {
                return "closed";
            }
        }
    }

    private String logIn(Socket socket) throws Exception {
        byte[] token = authenticate(socket, firstToken);
        if (!context.isEstablished()) {
            context.initSecContext(token, 0, token.length);
            token = authenticate(socket, new byte[0]);
        }
        context.unwrap(token, 0, token.length, new MessageProp(false));
        authenticate(socket, context.wrap(NO_SECURITY_LAYER, 0, NO_SECURITY_LAYER.length, new MessageProp(false)));
        // No other response names the principal.
        var request = new CreateDelegationTokenRequest.Builder(new CreateDelegationTokenRequestData().setMaxLifetimeMs(1));
        var created = ((CreateDelegationTokenResponse) send(socket, request)).data();
        return created.principalType() + ":" + created.principalName();
    }

    private static byte[] authenticate(Socket socket, byte[] token) throws IOException {
        var request = new SaslAuthenticateRequest.Builder(new SaslAuthenticateRequestData().setAuthBytes(token));
        var response = (SaslAuthenticateResponse) send(socket, request);
        response.error().maybeThrow();
        return response.saslAuthBytes();
    }

    private static AbstractResponse send(Socket socket, AbstractRequest.Builder<?> builder) throws IOException {
        AbstractRequest request = builder.build();
        RequestHeader header = new RequestHeader(request.apiKey(), request.version(), "gss-login", 0);
        ByteBuffer body = request.serializeWithHeader(header);
        int size = body.remaining();
        socket.getOutputStream().write(ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(body).array());
        DataInputStream input = new DataInputStream(socket.getInputStream());
        byte[] response = new byte[input.readInt()];
        input.readFully(response);
        return AbstractResponse.parseResponse(ByteBuffer.wrap(response), header);
    }
}
