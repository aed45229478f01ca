// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.cluster.routing.RequestPartitionResolver;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Authorizer.Action;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Tests that [AccessControl] rejects unauthorized operations without revealing whether a topic
/// exists.
class AccessControlTest {

    private final List<Action> checkedActions = new ArrayList<>();
    private final AccessControl access =
            new AccessControl(
                    (_, action) -> {
                        checkedActions.add(action);
                        return false;
                    });

    @Test
    void noAclAllowsReadingOrConfiguringTheSchemasTopic() {
        var user =
                RequestContext.ofConnection(
                        new Principal.User("alice"), "grpc", null, RequestContext.Source.CLIENT);

        assertThat(
                        new AccessControl(Authorizer.ALLOW_ALL)
                                .authorizedOperations(user, new Resource.Topic("__weir_schemas")))
                .contains(Operation.DESCRIBE)
                .doesNotContain(Operation.READ, Operation.ALTER_CONFIGS);
    }

    @Test
    void deniesTopicNameRegardlessOfExistence() {
        var router =
                new RequestPartitionResolver(
                        1, () -> ClusterImage.EMPTY, new EmptyPartitionRegistry(), access);
        var key = new RequestedTopic.ByName("secret");

        var rejection =
                catchThrowableOfType(
                        ApiException.class,
                        () -> router.topic(key, TestCallers.ANONYMOUS, Operation.WRITE));

        assertThat(rejection.error().reason()).isEqualTo(ErrorReason.ACL_DENIED);
        assertThat(checkedActions)
                .containsExactly(new Action(Operation.WRITE, new Resource.Topic("secret")));
    }

    @Test
    void deniesTopicIdWithoutRevealingExistence() {
        var existing = new UUID(1, 2);
        var unknown = new UUID(3, 4);
        var image = ClusterImage.EMPTY.with(List.of(new TopicCreated(existing, "secret")));

        var denied = errorFor(image, existing);

        assertThat(checkedActions)
                .extracting(Action::operation)
                .containsExactly(Operation.READ, Operation.DESCRIBE);
        assertThat(denied.reason()).isEqualTo(ErrorReason.UNKNOWN_TOPIC_ID);
        assertThat(denied.message().replace(existing.toString(), unknown.toString()))
                .isEqualTo(errorFor(image, unknown).message())
                .doesNotContain("secret");
    }

    @Test
    void generatedTransactionalIdIsAuthorizedByItsGroup() {
        for (var id : List.of("billing-3", "__group/a/b/suffix", "__group/no-suffix")) {
            var _ =
                    catchThrowableOfType(
                            ApiException.class,
                            () ->
                                    access.requireTransactionalId(
                                            TestCallers.ANONYMOUS, Operation.WRITE, id));
        }
        assertThat(access.mayDescribeTransactionalId(TestCallers.ANONYMOUS, "__group/g/suffix"))
                .isFalse();

        assertThat(checkedActions)
                .containsExactly(
                        new Action(Operation.WRITE, new Resource.TransactionalId("billing-3")),
                        new Action(Operation.READ, new Resource.Group("a/b")),
                        new Action(
                                Operation.WRITE, new Resource.TransactionalId("__group/no-suffix")),
                        new Action(Operation.DESCRIBE, new Resource.Group("g")));
    }

    private ApiError errorFor(ClusterImage image, UUID id) {
        return catchThrowableOfType(
                        ApiException.class,
                        () ->
                                access.resolveTopic(
                                        image,
                                        new RequestedTopic.ById(id),
                                        TestCallers.ANONYMOUS,
                                        Operation.READ))
                .error();
    }

    @Test
    void deniesClusterOperation() {
        var rejection =
                catchThrowableOfType(
                        ApiException.class,
                        () -> access.requireCluster(TestCallers.ANONYMOUS, Operation.DESCRIBE));

        assertThat(rejection.error().reason()).isEqualTo(ErrorReason.ACL_DENIED);
    }
}
