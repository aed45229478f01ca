// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.admin.NodeStorageAdmin;
import dev.weir.broker.admin.RetentionImpactEstimate;
import dev.weir.broker.admin.RetentionImpactQuery;
import dev.weir.broker.grpc.admin.NodeStorageGrpcHandler;
import dev.weir.broker.grpc.admin.RemoteNodeStorageAdmin;
import dev.weir.broker.limits.TestResources;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Principal;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.TestCallers;
import dev.weir.replica.storage.OrphanedPartition;

import io.grpc.ServerInterceptors;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests the authorization of inter-node calls that list and delete orphaned partitions.
class NodeStorageGrpcHandlerTest {

    private static final RequestContext ADMIN =
            TestCallers.client("admin", RequestContext.NO_DEADLINE);
    private static final RequestContext VIEWER =
            TestCallers.client("viewer", RequestContext.NO_DEADLINE);

    private final List<Principal> deleters = new CopyOnWriteArrayList<>();

    @Test
    void orphansAreListedAndDeletedOnlyForAuthorizedPrincipals() throws IOException {
        var access =
                new AccessControl(
                        (caller, action) ->
                                caller.principal().equals(ADMIN.principal())
                                        || (caller.principal().equals(VIEWER.principal())
                                                && action.operation() == Operation.DESCRIBE));
        var handler =
                new NodeStorageGrpcHandler(
                        new Storage(),
                        access,
                        new UnaryCallExecutor("admin", Runnable::run, TestResources.create()));
        var name = InProcessServerBuilder.generateName();
        var server =
                InProcessServerBuilder.forName(name)
                        .addService(
                                ServerInterceptors.intercept(
                                        handler,
                                        CallerInterceptor.inProcess(
                                                RequestContext.Source.OTHER_NODE)))
                        .build()
                        .start();
        var channel = InProcessChannelBuilder.forName(name).build();
        try {
            var remote =
                    new RemoteNodeStorageAdmin(
                            _ -> Optional.of(channel), RequestContext.ofNode(1), 2, 60_000);

            assertThatThrownBy(remote.orphans(Set.of(), false, TestCallers.ANONYMOUS)::join)
                    .hasMessageContaining("PERMISSION_DENIED");
            assertThatThrownBy(remote.orphans(Set.of(), true, VIEWER)::join)
                    .hasMessageContaining("PERMISSION_DENIED");
            assertThat(remote.orphans(Set.of(), false, VIEWER).join()).isEmpty();
            assertThat(remote.orphans(Set.of(), true, ADMIN).join()).isEmpty();

            assertThat(deleters).containsExactly(ADMIN.principal());
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private final class Storage implements NodeStorageAdmin {

        @Override
        public CompletableFuture<Map<Integer, RetentionImpactEstimate>> estimate(
                List<RetentionImpactQuery> queries) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletableFuture<List<OrphanedPartition>> orphans(
                Set<UUID> topicIds, boolean deletes, RequestContext caller) {
            if (deletes) {
                deleters.add(caller.principal());
            }
            return CompletableFuture.completedFuture(List.of());
        }
    }
}
