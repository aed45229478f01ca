// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.wire;

import dev.weir.api.v1.ClusterStatusServiceGrpc;
import dev.weir.api.v1.HistoryEntry;
import dev.weir.api.v1.ListChangesRequest;
import dev.weir.api.v1.ListChangesResponse;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.operations.diagnostics.explain.core.ChangeDescription;
import dev.weir.broker.operations.diagnostics.status.model.ChangePage;
import dev.weir.broker.operations.diagnostics.status.model.ChangeQuery;
import dev.weir.broker.operations.diagnostics.status.model.ClusterChange;
import dev.weir.metadata.record.MetadataChangeAuthor;

import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Encodes and decodes the protobuf messages of the `ListChanges` RPC, which lists past changes to
/// the cluster metadata.
public final class ListChangesCodec {
    private ListChangesCodec() {}

    /// Sends a query to another node; see [PeerClient#call].
    public static CompletableFuture<ChangePage> call(
            PeerClient peers, int nodeId, RequestContext caller, ChangeQuery query) {
        var request =
                ListChangesRequest.newBuilder()
                        .setBeforeOffset(query.beforeOffset())
                        .setMax(query.limit())
                        .setText(query.text())
                        .setUserInitiatedOnly(query.userInitiatedOnly())
                        .setUntilMs(query.untilMs());
        var method = ClusterStatusServiceGrpc.getListChangesMethod();
        return peers.call(nodeId, caller, method, request.build(), ListChangesCodec::page);
    }

    public static ListChangesResponse response(ChangePage page) {
        var response = ListChangesResponse.newBuilder().setEarliestOffset(page.earliestOffset());
        for (var change : page.changes()) {
            var message =
                    response.addChangesBuilder()
                            .setMetadataOffset(change.offset())
                            .setTimeMs(change.timeMs())
                            .setText(change.description().text())
                            .setDetail(change.description().detail())
                            .addAllTopics(change.description().topics())
                            .addAllNodes(change.description().nodes());
            if (change.author().isPresent()) {
                var author = change.author().get();
                message.getAuthorBuilder()
                        .setPrincipal(author.principal())
                        .setHost(author.host())
                        .setProtocol(author.protocol())
                        .setPrincipalKind(author.kind().nameIfKnown().toLowerCase(Locale.ROOT));
            }
        }
        return response.build();
    }

    private static ChangePage page(ListChangesResponse response) {
        var changes = response.getChangesList().stream().map(ListChangesCodec::change).toList();
        return new ChangePage(changes, response.getEarliestOffset());
    }

    private static ClusterChange change(HistoryEntry entry) {
        var description =
                new ChangeDescription(
                        entry.getText(),
                        entry.getDetail(),
                        entry.getTopicsList(),
                        entry.getNodesList());
        var author =
                Optional.of(entry.getAuthor())
                        .filter(_ -> entry.hasAuthor())
                        .map(
                                it ->
                                        new MetadataChangeAuthor(
                                                it.getPrincipal(),
                                                it.getHost(),
                                                it.getProtocol(),
                                                MetadataChangeAuthor.Kind.parse(
                                                        it.getPrincipalKind())));
        return new ClusterChange(entry.getMetadataOffset(), entry.getTimeMs(), description, author);
    }
}
