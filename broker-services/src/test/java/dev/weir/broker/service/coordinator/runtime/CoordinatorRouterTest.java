// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.weir.broker.cluster.routing.LeaderRouter;
import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.image.ClusterImage;

import org.junit.jupiter.api.Test;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests a request that looks up the coordinators of several groups before the coordinators'
/// internal topic exists. Each group must be reported as unknown, with only one call to the
/// controller for the whole request.
class CoordinatorRouterTest {

    private final List<Object> commands = new ArrayList<>();

    @Test
    void asksTheControllerOnceForAllKeysOfARequest() {
        var outcome = new CommandOutcome.Committed(new CommandResult.Done(), 0);
        var gateway =
                stub(
                        ControllerGateway.class,
                        (_, _, arguments) -> {
                            commands.add(arguments[0]);
                            return completedFuture(outcome);
                        });
        var metadata =
                stub(
                        MetadataSource.class,
                        (_, method, _) ->
                                switch (method.getName()) {
                                    case "gateway" -> gateway;
                                    case "image" -> ClusterImage.EMPTY;
                                    default -> completedFuture(ClusterImage.EMPTY);
                                });
        var timers = new ManualScheduler();
        var leaders = new LeaderRouter(1, _ -> new Leadership.Deleted(), timers, timers);
        var router =
                new CoordinatorRouter(new CoordinatorTopic("__t", 1, Map.of()), metadata, leaders);

        var targets = router.targetsOfExisting(key -> ApiError.of(ErrorReason.UNKNOWN_GROUP, key));

        assertThat(commands).isEmpty();
        for (var key : List.of("first", "second", "third")) {
            assertThatThrownBy(() -> targets.apply(key).join()).cause().hasMessage(key);
        }
        assertThat(commands).hasSize(1);
    }

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
}
