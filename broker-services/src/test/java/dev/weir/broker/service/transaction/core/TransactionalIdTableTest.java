// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorImages;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.TransactionMessage;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;

/// Tests that the state of a transactional id is unchanged by conversion to its compact in-memory
/// form and back.
class TransactionalIdTableTest {
    private static final String ID = "billing";

    private final ShardContext context =
            new ShardContext(3, new TransactionSettings(100_000, (short) 5, 1 << 20));
    private final TransactionalIdTable table = new TransactionalIdTable(context);
    private final Random random = new Random(1);
    private final ClusterImage image = CoordinatorImages.spread("orders", 3, 3);

    /// The comparison uses reflection, so it also covers a field that is added later.
    @Test
    void everyFieldSurvivesPackingAndAllMemoryIsReleased() {
        context.setImage(image);
        table.add(TransactionalIdCoordinator.create(init(), context));
        var entry = table.all().firstEntry().getValue();
        int packedCount = 0;
        for (long step = 0; step < 400; step++) {
            context.setTime(
                    new CoordinatorTimestamp(step * 700 - 50_000, 1_800_000_000_000L + step * 700));
            var changed = new ArrayList<TransactionalIdCoordinator>();
            table.update(
                    entry,
                    id -> {
                        applyRandomEvent(id);
                        changed.add(id);
                    });

            packedCount += changed.getFirst().isPackable() ? 1 : 0;
            assertThat(table.read(entry))
                    .usingRecursiveComparison()
                    .withEqualsForType(Object::equals, TransactionState.class)
                    .isEqualTo(changed.getFirst());
        }

        assertThat(packedCount).isGreaterThan(200);
        table.replace(entry, _ -> Optional.empty());
        assertThat(context.memory().usedBytes()).isZero();
    }

    private TransactionEvent.Init init() {
        return new TransactionEvent.Init(
                1,
                ID,
                5_000,
                Optional.empty(),
                random.nextBoolean()
                        ? Optional.empty()
                        : Optional.of(new UUID(random.nextLong(), Long.MIN_VALUE)),
                "client-" + random.nextInt(2),
                ResourceOwner.user("user-" + random.nextInt(2)));
    }

    private void applyRandomEvent(TransactionalIdCoordinator id) {
        var identity = id.state().identity();
        var partition =
                new TopicIdPartition(
                        image.topics().topic("orders").orElseThrow().topicId(), random.nextInt(2));
        var connection = new ProducerConnection(random.nextInt(2), true);
        var registration = new ParticipantRegistration(1, context.time().nowMs());
        id.tick();
        switch (random.nextInt(12)) {
            case 0 -> id.handle(init());
            case 1, 2 ->
                    id.handle(
                            new TransactionEvent.AddParticipants(
                                    1, ID, identity, connection, List.of(partition)));
            case 3, 4 ->
                    id.handle(
                            new TransactionEvent.End(
                                    1, ID, identity, random.nextBoolean(), true, connection));
            case 5, 6, 7 ->
                    id.onQuery(
                            new TransactionMessage.Query(
                                    partition,
                                    identity.producerId(),
                                    identity.epoch(),
                                    registration,
                                    random.nextBoolean() ? ID : "",
                                    100,
                                    false));
            default ->
                    id.onAcknowledgement(
                            new TransactionMessage.Acknowledgement(
                                    partition,
                                    identity.producerId(),
                                    id.state().decisionCount(),
                                    registration,
                                    random.nextBoolean(),
                                    random.nextInt(4) == 0));
        }
    }
}
