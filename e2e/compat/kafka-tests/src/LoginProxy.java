package kafkatests;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.server.IntegrationTestUtils;

/** Forwards plaintext connections to a SASL listener, after logging in as the user "client". */
final class LoginProxy implements AutoCloseable {
  static final String JAAS_CONFIG =
      PlainLoginModule.class.getName() + " required user_client=\"secret\";";

  private static final byte[] TOKEN = "\0client\0secret".getBytes(StandardCharsets.UTF_8);
  private static final short API_VERSION = 1;

  private final ServerSocket listener;
  private final int brokerPort;

  private interface SocketTask {
    void run() throws IOException;
  }

  LoginProxy(int port, int brokerPort) throws IOException {
    this.listener = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    this.brokerPort = brokerPort;
    spawn(this::accept);
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }

  private void accept() throws IOException {
    while (true) {
      Socket client = listener.accept();
      spawn(() -> forward(client));
    }
  }

  private void forward(Socket client) throws IOException {
    try (client;
        var broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort)) {
      client.setTcpNoDelay(true);
      broker.setTcpNoDelay(true);

      var handshake = new SaslHandshakeRequestData().setMechanism("PLAIN");
      IntegrationTestUtils.sendAndReceive(new SaslHandshakeRequest(handshake, API_VERSION), broker);
      var login = new SaslAuthenticateRequestData().setAuthBytes(TOKEN);
      IntegrationTestUtils.sendAndReceive(new SaslAuthenticateRequest(login, API_VERSION), broker);

      spawn(() -> copy(broker, client));
      copy(client, broker);
    }
  }

  private static void copy(Socket from, Socket to) throws IOException {
    try (to) {
      from.getInputStream().transferTo(to.getOutputStream());
    }
  }

  private static void spawn(SocketTask task) {
    var thread =
        new Thread(
            () -> {
              try {
                task.run();
              } catch (IOException expected) {
                // A task ends when one of its sockets closes.
              }
            });
    thread.setDaemon(true);
    thread.start();
  }
}
