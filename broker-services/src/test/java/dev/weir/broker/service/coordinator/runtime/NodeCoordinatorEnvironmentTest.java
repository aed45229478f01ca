// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.replica.storage.PartitionRegistry;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;

/// Tests that the thread of a group or transaction coordinator schedules its tasks fairly, so that
/// one user's backlog does not delay other users. Also tests that queued tasks still run at
/// shutdown.
@Timeout(60)
class NodeCoordinatorEnvironmentTest {

    private static final ResourceOwner HEAVY = ResourceOwner.user("heavy");

    private final NodeCoordinatorEnvironment environment =
            new NodeCoordinatorEnvironment(
                    new NamedThreadFactory("test"),
                    unused(MetadataSource.class),
                    unused(PartitionRegistry.class),
                    () -> true);
    private final CompletableFuture<Void> resumed = new CompletableFuture<>();
    private final BlockingQueue<String> ran = new LinkedBlockingQueue<>();

    private static <T> T unused(Class<T> type) {
        return type.cast(
                Proxy.newProxyInstance(
                        type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> "unused"));
    }

    @BeforeEach
    void blockThread() {
        environment.execute(resumed::join);
    }

    @AfterEach
    void close() {
        resumed.complete(null);
        environment.close();
    }

    @Test
    void backlogOfOneUserDelaysNeitherOtherUsersNorCommits() throws InterruptedException {
        for (int i = 0; i < 10_000; i++) {
            submit(HEAVY, "heavy-" + i);
        }
        submit(ResourceOwner.user("anna"), "anna");
        environment.execute(() -> ran.add("commit"));

        assertThat(environment.queuedTasks()).isLessThan(5);
        assertThat(run(5)).containsExactly("heavy-0", "commit", "anna", "heavy-1", "heavy-2");
    }

    @Test
    void clientIdsShareTheTurnsOfTheirAddress() throws InterruptedException {
        submit(ResourceOwner.address("10.0.0.1", "a"), "a1");
        submit(ResourceOwner.address("10.0.0.1", "a"), "a2");
        submit(ResourceOwner.address("10.0.0.1", "b"), "b");
        submit(ResourceOwner.address("10.0.0.2", "c"), "c");

        assertThat(run(4)).containsExactly("a1", "c", "b", "a2");
    }

    @Test
    void queuedTasksRunAfterClose() throws InterruptedException {
        submit(HEAVY, "first");
        submit(HEAVY, "second");
        submit(HEAVY, "third");
        environment.close();

        assertThat(run(3)).containsExactly("first", "second", "third");
    }

    private void submit(ResourceOwner owner, String name) {
        environment.execute(owner, () -> ran.add(name));
    }

    private List<String> run(int count) throws InterruptedException {
        resumed.complete(null);
        var names = new ArrayList<String>();
        while (names.size() < count) {
            names.add(ran.take());
        }
        return names;
    }
}
