import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.opensearch.Version;
import org.opensearch.common.settings.Settings;
import org.opensearch.env.Environment;
import org.opensearch.http.HttpServerTransport;
import org.opensearch.node.Node;
import org.opensearch.plugins.PluginInfo;
import org.opensearch.transport.Netty4ModulePlugin;

/** One OpenSearch node on loopback, without security. Its arguments are a directory and a port. */
final class LocalNode extends Node {
  private LocalNode(Settings settings) {
    var netty =
        new PluginInfo(
            "netty",
            "the HTTP server",
            Version.CURRENT.toString(),
            Version.CURRENT,
            "25",
            Netty4ModulePlugin.class.getName(),
            List.of(),
            false);
    super(new Environment(settings, null), List.of(netty), true);
  }

  public static void main(String[] arguments) throws Exception {
    Settings settings =
        Settings.builder()
            .put("path.home", arguments[0])
            .put("http.port", arguments[1])
            .put("transport.port", 0)
            .put("network.host", "127.0.0.1")
            .put("node.name", "local")
            .put("discovery.type", "single-node")
            .put("cluster.routing.allocation.disk.threshold_enabled", false)
            .build();
    var http = new LocalNode(settings).start().injector().getInstance(HttpServerTransport.class);
    System.out.println("http://" + http.boundAddress().publishAddress());
    new CountDownLatch(1).await();
  }
}
