// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.net.ClientConnectionRegistry;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.grpc.ConnectionIdentifier;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.grpc.RequestQuotaInterceptor;
import dev.weir.broker.kafka.KafkaAdapter;
import dev.weir.broker.memory.NodeBudgets;
import dev.weir.broker.service.admin.AdminServices;
import dev.weir.broker.service.admin.voters.VoterChangeService;
import dev.weir.broker.service.audit.AuditRecorder;
import dev.weir.broker.service.audit.AuditTopic;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.share.model.ShareServices;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.replica.RemoteReader;
import dev.weir.replica.TransactionChannel;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;

import java.util.List;

/// Creates a node's services in the order of their dependencies, and offers them to the listeners.
///
/// Each feature has a wiring class of its own, which registers its handlers with the
/// [WiringContext].
public final class ServiceWiring implements AutoCloseable {

    private final WiringContext context;
    private final TransactionWiring transactions;
    private final SchemaWiring schemas;
    private final CatalogWiring catalog;
    private final ShareServices shares;
    private final AdminServices admin;
    private final AuditTopic auditTopic;
    private final RemoteReader remoteReader;
    private final KafkaAdapterFactory kafka;

    public ServiceWiring(ServiceDependencies dependencies) {
        context = new WiringContext(dependencies);
        transactions = new TransactionWiring(context);
        schemas = new SchemaWiring(context);
        var produce = ProduceWiring.wire(context, schemas);
        var fetch = FetchWiring.wire(context, schemas);
        catalog = CatalogWiring.wire(context);
        var groups = GroupWiring.wire(context, produce.service(), transactions.service(), schemas);
        var shareWiring = new ShareWiring(context, groups, fetch, produce, schemas);
        shares = shareWiring.services();
        var status = ClusterStatusWiring.wire(context, groups.router(), shareWiring);
        auditTopic = AuditWiring.wire(context, produce.service(), fetch);
        var adminWiring = AdminWiring.wire(context, catalog.reads(), groups.router(), status);
        admin = adminWiring.services();
        remoteReader = RemoteStorageWiring.wire(context);
        kafka =
                new KafkaAdapterFactory(
                        context,
                        produce,
                        fetch,
                        adminWiring,
                        catalog,
                        groups,
                        transactions.service(),
                        shares);
    }

    /// Returns the gRPC services of the client listener.
    public List<ServerServiceDefinition> services() {
        var quota = new RequestQuotaInterceptor(quotas());
        var identifier = new ConnectionIdentifier();
        return context.clientServices().stream()
                .map(service -> ServerInterceptors.intercept(service, quota, identifier))
                .toList();
    }

    /// Returns the gRPC services of the internal listener, which handle requests that other nodes
    /// forward.
    public List<ServerServiceDefinition> forwardedServices() {
        return context.nodeServices();
    }

    /// Creates the adapter that serves the Kafka protocol on `listener`, backed by the same
    /// services.
    public KafkaAdapter createKafkaAdapter(
            GrpcServer.ListenerConfig listener, NodeReadiness state, EventLoops loops) {
        return kafka.createAdapter(listener, state, loops);
    }

    /// Returns the reader of the remote tier, for the node's replicas.
    public RemoteReader remoteReader() {
        return remoteReader;
    }

    /// Returns the service that changes the voters of the metadata quorum.
    public VoterChangeService voterChanges() {
        return admin.voters();
    }

    public AuditRecorder.Writer auditWriter() {
        return new AuditRecorder.Writer(auditTopic::append, context.timers);
    }

    public TransactionService transactions() {
        return transactions.service();
    }

    public TransactionChannel transactionChannel() {
        return transactions.channel();
    }

    public SchemaWiring schemas() {
        return schemas;
    }

    public ShareServices shares() {
        return shares;
    }

    public MetadataReadService metadataReads() {
        return catalog.reads();
    }

    public AccessControl access() {
        return context.access;
    }

    public ClientConnectionRegistry connections() {
        return context.connections;
    }

    public QuotaEnforcer quotas() {
        return context.resources.quotas();
    }

    public NodeBudgets budgets() {
        return context.budgets;
    }

    /// Returns the open streams, which must be stopped before the server.
    public OpenStreamRegistry streams() {
        return context.streams;
    }

    @Override
    public void close() {
        context.close();
    }
}
