// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.security.TestCallers;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.schema.decode.InMemorySchemas;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;

class AcquiredRecordsTest {
    private static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 1), 0);

    private final InMemorySchemas schemas = new InMemorySchemas();

    @Test
    void lackOfMemoryForDecodingUsesUpNoDeliveryAttempt() {
        var freeMemory = schemas.registerWithoutFreeMemory(1, "t-value");
        var batch = InMemorySchemas.batch(InMemorySchemas.number(1, 7));
        var fetched =
                List.of(
                        new ShareSession.Delivery(
                                "t",
                                PARTITION,
                                List.of(batch),
                                List.of(new AcquiredRange(0, 0, 1)),
                                7));
        var decoder = schemas.decoders().open(TestCallers.ANONYMOUS);
        assertThat(AcquiredRecords.decode(fetched, decoder).entries()).isEmpty();
        decoder.lookups().loadMissing().join();

        assertThat(AcquiredRecords.decode(fetched, decoder).omitted())
                .extracting(Acknowledgement::type)
                .containsExactly(Acknowledgement.Type.UNDELIVERED);
        assertThat(decoder.lookups().tryResolve(() -> {})).isFalse();
        assertThat(decoder.lookups().takeFailure().orElseThrow().message()).contains("schema-work");

        freeMemory.run();
        assertThat(AcquiredRecords.decode(fetched, decoder).entries()).hasSize(1);
    }
}
