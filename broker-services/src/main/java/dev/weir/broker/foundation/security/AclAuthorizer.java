// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import dev.weir.common.security.Acl;
import dev.weir.common.security.AclEvaluator;
import dev.weir.common.security.AclOperation;
import dev.weir.common.security.AclResourceType;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.watch.ImageListener;

import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Authorizes requests by the ACLs in this node's latest metadata image. The rule depends on the
/// network listener that the client uses:
///
/// - If the listener requires credentials, an operation is denied unless an ACL allows it. A node
///   that has no metadata yet therefore allows nothing. [Principal#ANONYMOUS] is always denied.
/// - If the listener requires no credentials, an operation is allowed unless an ACL denies it, much
///   as with Kafka's `allow.everyone.if.no.acl.found`. Operations on the cluster resource are
///   always allowed, because there may be no super user who could remove an ACL that locks everyone
///   out.
///
/// Callbacks passed to [#addListener] run after ACL changes, provided that the authorizer has been
/// subscribed to metadata updates. Thread-safe; never blocks.
public final class AclAuthorizer implements Authorizer, ImageListener {
    private final Supplier<? extends NavigableSet<Acl>> acls;
    private final Predicate<Principal> isAllowedByDefault;
    private final Executor executor;
    private final AclDecisionCache cache = new AclDecisionCache();
    private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isScheduled = new AtomicBoolean();

    /// @param acls supplies the latest ACLs, as a set that is never modified afterwards
    /// @param isAllowedByDefault selects the principals that need no ACL
    /// @param executor runs the listeners
    public AclAuthorizer(
            Supplier<? extends NavigableSet<Acl>> acls,
            Predicate<Principal> isAllowedByDefault,
            Executor executor) {
        this.acls = acls;
        this.isAllowedByDefault = isAllowedByDefault;
        this.executor = executor;
    }

    @Override
    public boolean allows(RequestContext caller, Action action) {
        var operation = convert(action.operation());
        return switch (action.resource()) {
            case Resource.Cluster() ->
                    allows(caller, operation, AclResourceType.CLUSTER, Acl.CLUSTER_NAME);
            case Resource.Topic(var name) -> allows(caller, operation, AclResourceType.TOPIC, name);
            case Resource.Group(var name) -> allows(caller, operation, AclResourceType.GROUP, name);
            case Resource.TransactionalId(var name) ->
                    allows(caller, operation, AclResourceType.TRANSACTIONAL_ID, name);
            case Resource.User(var name) -> allows(caller, operation, AclResourceType.USER, name);
        };
    }

    private boolean allows(
            RequestContext caller, AclOperation operation, AclResourceType type, String name) {
        if (isAllowedByDefault.test(caller.principal())) {
            return type == AclResourceType.CLUSTER
                    || acls.get().isEmpty()
                    || !evaluator(caller).denies(operation, type, name);
        }
        return !isAnonymous(caller) && cache.allows(evaluator(caller), operation, type, name);
    }

    @Override
    public boolean allowsAnyTopic(
            RequestContext caller, Operation operation, Stream<String> existing) {
        return isAllowedByDefault.test(caller.principal())
                || (!isAnonymous(caller)
                        && evaluator(caller).allowsAny(convert(operation), AclResourceType.TOPIC));
    }

    @Override
    public boolean allowsEveryTopic(RequestContext caller, Operation operation) {
        return allows(caller, convert(operation), AclResourceType.TOPIC, Acl.WILDCARD)
                && !evaluator(caller).deniesAny(convert(operation), AclResourceType.TOPIC);
    }

    @Override
    public boolean isTrusted(RequestContext caller) {
        return isAllowedByDefault.test(caller.principal());
    }

    @Override
    public Object permissionsVersion(RequestContext caller) {
        return new Version(evaluator(caller));
    }

    @Override
    public Runnable addListener(Runnable listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        scheduleListeners();
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        for (var record : delta.records()) {
            if (record instanceof SecurityRecord.AclCreated
                    || record instanceof SecurityRecord.AclDeleted) {
                scheduleListeners();
                return;
            }
        }
    }

    private void scheduleListeners() {
        if (!listeners.isEmpty() && isScheduled.compareAndSet(false, true)) {
            executor.execute(
                    () -> {
                        isScheduled.set(false);
                        listeners.forEach(Runnable::run);
                    });
        }
    }

    private static boolean isAnonymous(RequestContext caller) {
        return caller.principal().equals(Principal.ANONYMOUS);
    }

    private AclEvaluator evaluator(RequestContext caller) {
        return new AclEvaluator(acls.get(), caller.principal().name(), caller.host());
    }

    private static AclOperation convert(Operation operation) {
        return switch (operation) {
            case READ -> AclOperation.READ;
            case WRITE -> AclOperation.WRITE;
            case CREATE -> AclOperation.CREATE;
            case DELETE -> AclOperation.DELETE;
            case ALTER -> AclOperation.ALTER;
            case DESCRIBE -> AclOperation.DESCRIBE;
            case CLUSTER_ACTION -> AclOperation.CLUSTER_ACTION;
            case DESCRIBE_CONFIGS -> AclOperation.DESCRIBE_CONFIGS;
            case ALTER_CONFIGS -> AclOperation.ALTER_CONFIGS;
            case IDEMPOTENT_WRITE -> AclOperation.IDEMPOTENT_WRITE;
            case OPERATE -> AclOperation.OPERATE;
        };
    }

    /// Equal while only the ACLs of other users change.
    private record Version(AclEvaluator evaluator) {
        @Override
        public boolean equals(Object other) {
            return other instanceof Version(var that) && evaluator.hasSameAcls(that);
        }

        @Override
        public int hashCode() {
            return evaluator.user().hashCode();
        }
    }
}
