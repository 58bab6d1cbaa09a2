package kafkatests;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.IntegrationTestUtils;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Authorizer;

/** Kafka's authorizer and credential caches, backed by a node's metadata and admin APIs. */
record SecurityFacades(NodeSetup setup, MetadataLog metadata) {
  private static final String AUTHORIZER_KEY = "authorizer.class.name";

  /** Returns null if the node has no authorizer. */
  @SuppressWarnings("unchecked")
  Plugin<Authorizer> authorizer() {
    if (setup.original(AUTHORIZER_KEY, "").isEmpty()) {
      return null;
    }
    Facade authorizer =
        new Facade()
            .function("acls", arguments -> acls((AclBindingFilter) arguments[0]))
            .function("createAcls", arguments -> createAcls((List<AclBinding>) arguments[1]))
            .function("deleteAcls", arguments -> deleteAcls((List<AclBindingFilter>) arguments[1]));
    return Plugin.wrapInstance(authorizer.as(Authorizer.class), null, AUTHORIZER_KEY);
  }

  CredentialProvider credentials() throws Exception {
    MetadataImage image = metadata.image();
    var tokens = new DelegationTokenCache(ScramMechanism.mechanismNames());
    image
        .delegationTokens()
        .tokens()
        .forEach((id, token) -> tokens.addToken(id, token.tokenInformation()));

    var provider = new CredentialProvider(ScramMechanism.mechanismNames(), tokens);
    for (var mechanism : image.scram().mechanisms().entrySet()) {
      for (var user : mechanism.getValue().entrySet()) {
        provider.updateCredential(
            mechanism.getKey(), user.getKey(), user.getValue().toCredential());
      }
    }
    return provider;
  }

  /** A request shows exactly what the broker has applied, but needs a listener without a login. */
  private List<AclBinding> acls(AclBindingFilter filter) throws Exception {
    if (setup.loginProxy == null) {
      var stored = metadata.image().acls().acls().values();
      return stored.stream().map(StandardAcl::toBinding).filter(filter::matches).toList();
    }
    DescribeAclsRequest request = new DescribeAclsRequest.Builder(filter).build();
    DescribeAclsResponse response =
        IntegrationTestUtils.connectAndReceive(request, setup.port("BROKER"));
    return DescribeAclsResponse.aclBindings(response.acls());
  }

  private List<?> createAcls(List<AclBinding> acls) throws Exception {
    try (Admin admin = admin()) {
      admin.createAcls(acls).all().get();
      return Collections.nCopies(acls.size(), completedFuture(AclCreateResult.SUCCESS));
    }
  }

  private List<?> deleteAcls(List<AclBindingFilter> filters) throws Exception {
    try (Admin admin = admin()) {
      Collection<AclBinding> deleted = admin.deleteAcls(filters).all().get();
      var results = deleted.stream().map(AclDeleteResult.AclBindingDeleteResult::new).toList();
      return List.of(completedFuture(new AclDeleteResult(results)));
    }
  }

  private Admin admin() {
    return Admin.create(Map.of("bootstrap.controllers", setup.controllerAddresses()));
  }
}
