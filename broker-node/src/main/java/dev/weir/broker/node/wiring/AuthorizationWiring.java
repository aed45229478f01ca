// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.NodeMetric;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.AclAuthorizer;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;

import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/// Creates the [AccessControl] with which a node authorizes requests.
public final class AuthorizationWiring {
    private AuthorizationWiring() {}

    /// @param additional must also allow each action
    public static AccessControl create(
            BrokerConfig config,
            MetadataSource metadata,
            Authorizer additional,
            AuditLog audit,
            NodeMetrics metrics) {
        var denialCount = new LongAdder();
        metrics.count(NodeMetric.ACL_DENIALS, denialCount::sum);
        boolean hasTls = config.find(BrokerConfigKey.TLS_DIR) != null;
        boolean isOpen = config.isOpen(Listener.CLIENT);
        var acls =
                new AclAuthorizer(
                        () -> metadata.image().security().acls(),
                        principal -> !hasTls || (isOpen && principal.equals(Principal.ANONYMOUS)),
                        task -> Thread.ofVirtual().name("weir-acl-change").start(task));
        // The subscription ends when the metadata source is closed.
        var _ = metadata.subscribe(acls);
        return new AccessControl(
                additional.equals(Authorizer.ALLOW_ALL) ? acls : new Restricted(acls, additional),
                denial -> {
                    denialCount.increment();
                    audit.record(denial);
                });
    }

    private record Restricted(Authorizer acls, Authorizer additional) implements Authorizer {
        @Override
        public boolean allows(RequestContext caller, Action action) {
            return additional.allows(caller, action) && acls.allows(caller, action);
        }

        @Override
        public boolean allowsAnyTopic(
                RequestContext caller, Operation operation, Stream<String> existing) {
            var topics = existing.toList();
            return acls.allowsAnyTopic(caller, operation, topics.stream())
                    && (topics.isEmpty()
                            || additional.allowsAnyTopic(caller, operation, topics.stream()));
        }

        @Override
        public boolean allowsEveryTopic(RequestContext caller, Operation operation) {
            return additional.allowsEveryTopic(caller, operation)
                    && acls.allowsEveryTopic(caller, operation);
        }

        @Override
        public boolean isTrusted(RequestContext caller) {
            return acls.isTrusted(caller);
        }

        @Override
        public Object permissionsVersion(RequestContext caller) {
            return acls.permissionsVersion(caller);
        }

        @Override
        public Runnable addListener(Runnable listener) {
            return acls.addListener(listener);
        }
    }
}
