// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.HeapReservation;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDefinition.Reference;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaRegistration.Origin;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.VersionQuery;
import dev.weir.broker.service.schema.wire.SchemaRecordCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.schema.SchemaType;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;

/// Tests the registry's rules on a shard whose log is a list. Schemas are arbitrary texts, because
/// the shard never parses them.
class SchemaShardTest {
    private static final CoordinatorTimestamp TIME = new CoordinatorTimestamp(0, 0);
    private static final SchemaRecordCodec CODEC = new SchemaRecordCodec();

    private final List<SchemaRecord> log = new ArrayList<>();
    private final ParentMemoryBudget heap = new ParentMemoryBudget(1L << 30);
    private ClusterImage image = ClusterImage.EMPTY;
    private ResourceOwner owner = ResourceOwner.user("alice");
    private long maxBytes = 1 << 20;
    private long shardId;
    private SchemaShard shard;

    @BeforeEach
    void loadCompactedLog() throws IOException {
        var latest = new HashMap<ByteBuffer, byte[]>();
        log.forEach(each -> latest.put(ByteBuffer.wrap(CODEC.key(each)), CODEC.value(each, 0)));
        shard =
                new SchemaShard(
                        ++shardId,
                        new TopicIdPartition(new UUID(1, 1), 0),
                        0,
                        _ -> maxBytes,
                        new HeapReservation(heap),
                        maxBytes,
                        new IdAllocator(() -> 0, new Random(1)));
        for (var each : latest.entrySet()) {
            var value = each.getValue() == null ? null : ByteBuffer.wrap(each.getValue());
            shard.replay(CODEC.decode(each.getKey().duplicate(), value).record());
        }
        shard.onReplayed(0);
        shard.onLoaded(image, TIME);
    }

    @Test
    void stateIsReservedWhileLoadedAndGrowsOnlyIntoFreeHeap() throws IOException {
        long freeBytes = heap.reservableBytes();
        register("a", "x");
        shard.close();
        assertThat(heap.reservableBytes()).isEqualTo(freeBytes);
        loadCompactedLog();
        assertThat(freeBytes - heap.reservableBytes())
                .isPositive()
                .isEqualTo(shard.state().usage().totalBytes());
        assertThat(shard.usedBytes()).isZero();

        new HeapReservation(heap).resize(freeBytes);

        assertThatThrownBy(() -> register("a", "y")).hasMessageContainingAll("retry", "WEIR_HEAP");
        assertThat(register("a", "x")).isEqualTo(1);
        delete("a", false);
        delete("a", true);
    }

    @Test
    void stateFromALargerHeapIsReservedOnlyUpToTheLimit() throws IOException {
        long freeBytes = heap.reservableBytes();
        register("a", "x");
        long sizeBytes = shard.state().usage().totalBytes();
        shard.close();
        maxBytes = 100;

        loadCompactedLog();

        assertThat(freeBytes - heap.reservableBytes()).isEqualTo(100);
        assertThat(shard.usedBytes()).isEqualTo(sizeBytes - 100);
    }

    @Test
    void identicalSchemasShareAnIdAndARepetitionWritesNothing() {
        assertThat(List.of(register("a", "x"), register("a", "y"), register("b", "x")))
                .containsExactly(1, 2, 1);
        setMode(SchemaMode.READONLY);
        int size = log.size();

        assertThat(register("a", "y")).isEqualTo(2);
        assertThat(log).hasSize(size);
        assertRejected(SchemaError.OPERATION_NOT_PERMITTED, () -> register("a", "z"));
        assertRejected(SchemaError.OPERATION_NOT_PERMITTED, () -> delete("a", false));
    }

    @Test
    void idsAreNotReusedAfterTheLogOrTheMetadataIsLost() throws IOException {
        assertThat(register("a", "x")).isEqualTo(1);
        log.clear();
        loadCompactedLog();
        assertThat(register("a", "y")).isEqualTo(101);

        image = ClusterImage.EMPTY;
        loadCompactedLog();
        assertThat(register("a", "z")).isEqualTo(201);
    }

    @Test
    void blockOfAnotherShardIsIgnored() {
        shard.handle(
                new SchemaShard.Event(
                        1, new SchemaShard.Reservation(shardId - 1, new IdBlock(500, 0, 0))),
                TIME);

        assertThat(register("a", "x")).isEqualTo(1);
    }

    /// A permanently deleted schema cannot be registered after an import and compaction:
    /// <https://github.com/confluentinc/schema-registry/issues/2430>
    @Test
    void deletedSchemaGetsAnUnusedIdAfterAnImportAndCompaction() throws IOException {
        register("a", "x");
        delete("a", false);
        delete("a", true);
        importAs("b", "y", 7);
        var usage = shard.state().usage();
        loadCompactedLog();

        assertThat(shard.state().usage()).isEqualTo(usage);
        assertRejected(SchemaError.SCHEMA_NOT_FOUND, () -> reader().details(new SchemaKey.Id(1)));
        assertThat(register("a", "x")).isEqualTo(101);
        assertRejected(SchemaError.OPERATION_NOT_PERMITTED, () -> importAs("c", "other", 1));
        importAs("c", "x", 1);
        var guid = reader().version("c", 1, false).schema().guid();
        assertThat(reader().details(new SchemaKey.Guid(guid)).usages()).hasSize(2);
    }

    /// The same id is imported twice: <https://github.com/redpanda-data/redpanda/issues/26331>
    @Test
    void repeatedImportSucceedsAndLaterIdsAreHigher() {
        importAs("a", "x", 24);
        importAs("a", "x", 24);

        assertThat(register("a", "y")).isEqualTo(25);
        assertRejected(SchemaError.OPERATION_NOT_PERMITTED, () -> importAs("a", "z", 30));
        write(new NextIdIncrease(5_000));
        write(new NextIdIncrease(10));
        assertThat(register("a", "z")).isEqualTo(5_000);
    }

    @Test
    void exhaustedIdsDoNotWrapAround() throws IOException {
        log.add(new SchemaRecord.Counter(Integer.MAX_VALUE - 50, 0));
        loadCompactedLog();

        assertRejected(SchemaError.REGISTRY_FULL, () -> register("a", "x"));
    }

    @Test
    void everyPrefixOfTheLogIsValid() throws IOException {
        register("a", "x");
        register("a", "y", new Reference("x", "a", 1));
        delete("a", false);
        delete("a", true);
        var whole = List.copyOf(log);

        for (int size = 0; size <= whole.size(); size++) {
            log.clear();
            log.addAll(whole.subList(0, size));
            loadCompactedLog();
            assertThat(register("b", "z")).isGreaterThan(2);
            assertThat(shard.state().retirements()).isEmpty();
            for (var each :
                    reader().versions(new VersionQuery("", false, true, false, false, "", 0, false))
                            .items()) {
                var definition = each.schema().definition();
                assertThat(reader().dependencies(definition))
                        .hasSameSizeAs(definition.references());
            }
        }
    }

    @Test
    void uncommittedOrRefusedRecordsAreNeverVisible() {
        register("a", "x");
        var before = shard.state();
        shard.handle(
                new SchemaShard.Event(
                        1, new SchemaShard.Write(registration("a", "y", Optional.empty()), owner)),
                TIME);
        var append = shard.drain(TIME);
        assertThat(shard.state()).isSameAs(before);

        append.onRefused(0);

        assertThat(append.onCommitted(TIME).getFirst().outcome())
                .isInstanceOf(SchemaShard.Failed.class);
        assertRejected(SchemaError.VERSION_NOT_FOUND, () -> reader().version("a", 2, true));
    }

    @Test
    void registrationMustBeRepeatedIfItsSubjectOrReferenceHasChanged() {
        register("r", "x");
        var afterVersion = registration("a", "y", Optional.empty());
        var afterReference = registration("b", "y", Optional.empty(), new Reference("r", "r", 1));
        register("a", "concurrent");
        delete("r", false);
        delete("r", true);
        register("r", "replaced");

        assertThat(List.of(afterVersion, afterReference))
                .extracting(each -> (Object) each.decide(shard.state(), new IdBlock(100, 0, 0)))
                .containsOnly(RegistryChange.Accepted.unchanged(Optional.empty()));
    }

    @Test
    void referencedVersionCannotBeDeletedAndHiddenReferrersAreNotNamed() {
        register("a", "x");
        register("secret", "y", new Reference("x", "a", 1));

        assertThatThrownBy(() -> delete("a", false))
                .hasMessageContaining("another subject")
                .hasMessageNotContaining("secret");
        delete("secret", false);
        assertRejected(SchemaError.SUBJECT_NOT_SOFT_DELETED, () -> delete("a", true));
        delete("a", false);
        assertRejected(SchemaError.REFERENCE_EXISTS, () -> delete("a", true));
        delete("secret", true);
        delete("a", true);
        assertThat(reader().subjects("", true, "").items()).isEmpty();
    }

    @Test
    void userCannotTakeTheSpaceOfOthersAndCanAlwaysDelete() {
        register("a", "x".repeat(400_000));
        assertRejected(SchemaError.REGISTRY_FULL, () -> register("a", "y".repeat(200_000)));
        owner = ResourceOwner.user("bob");
        register("b", "y".repeat(200_000));

        maxBytes = 1;
        delete("a", false);
        delete("a", true);

        assertThat(shard.state().usage().bytesOf(ResourceOwner.user("alice"))).isLessThan(1_000);
    }

    @Test
    void userCannotBlockACommonSchemaForOthers() throws IOException {
        maxBytes = 1 << 30;
        register("a", "string");
        for (int i = 1; i <= 3_600; i++) {
            log.add(
                    new SchemaRecord.Version(
                            new SubjectVersion("s".repeat(500), i), 1, true, owner));
        }
        loadCompactedLog();

        assertRejected(SchemaError.REGISTRY_FULL, () -> register("b", "string"));
        owner = ResourceOwner.user("bob");
        assertThat(register("b", "string")).isEqualTo(1);
    }

    @Test
    void listsAreFilteredBeforeTheyArePaged() {
        maxBytes = 1 << 30;
        Stream.of("a", "b", "c", "d").forEach(each -> register(each, each.repeat(400_000)));
        var reader = new RegistryReader(shard.state(), subject -> !subject.equals("b"));

        var first = reader.versions(new VersionQuery("", false, false, false, false, "", 0, false));
        var last = reader.versions(new VersionQuery("", false, false, false, false, "c", 1, false));

        assertThat(first.items()).extracting(SchemaVersion::subject).containsExactly("a", "c");
        assertThat(last.items()).extracting(SchemaVersion::subject).containsExactly("d");
        assertThat(List.of(first.hasMore(), last.hasMore())).containsExactly(true, false);
    }

    /// The metadata may contain the version's number, even if no comparison is required.
    @Test
    void registrationWithMetadataStartsAgainIfItsVersionNumberWasTaken() {
        register("a", "x");
        var prepared = registration("a", "y", Optional.empty());
        var contract = prepared.candidate().definition().withContract("{}", "");
        var change =
                new VersionRegistration(
                        "a",
                        prepared.candidate().withContractOf(contract),
                        Optional.empty(),
                        prepared.scope(),
                        prepared.expectedVersion(),
                        owner);
        register("a", "z");
        write(new VersionDeletion("a", 2, false, _ -> true));

        write(change);

        assertThat(reader().nextVersion("a")).isEqualTo(3);
    }

    private RegistryReader reader() {
        return new RegistryReader(shard.state(), _ -> true);
    }

    private VersionRegistration registration(
            String subject, String text, Optional<Origin> origin, Reference... references) {
        var definition = new SchemaDefinition(SchemaType.AVRO, text, List.of(references), "", "");
        var candidate =
                SchemaCandidate.of(
                        shard.state(),
                        definition,
                        text,
                        text,
                        List.of(),
                        SchemaCandidate.Form.CANONICAL);
        return new VersionRegistration(
                subject,
                candidate,
                origin,
                CompatibilityScope.of(shard.state(), subject),
                reader().nextVersion(subject),
                owner);
    }

    private int register(String subject, String text, Reference... references) {
        var change = registration(subject, text, Optional.empty(), references);
        write(change);
        return VersionSearch.ofLookup(reader(), subject, change.candidate(), false)
                .findWithSameReferences()
                .orElseThrow()
                .id();
    }

    private void importAs(String subject, String text, int id) {
        write(
                registration(
                        subject,
                        text,
                        Optional.of(new Origin(id, 1, Optional.empty(), false, true, false))));
    }

    private void delete(String subject, boolean isPermanent) {
        write(new VersionDeletion(subject, SchemaVersion.ALL, isPermanent, subject::equals));
    }

    private void setMode(SchemaMode mode) {
        var values =
                new SchemaSettings(
                        Optional.empty(), Optional.of(mode), Optional.empty(), Map.of(), "");
        write(
                new SettingsAlteration(
                        "",
                        new SchemaSettings.Change(values, false, false, false),
                        owner,
                        () -> {}));
    }

    private void write(RegistryChange<?> change) {
        shard.handle(new SchemaShard.Event(1, new SchemaShard.Write(change, owner)), TIME);
        var result = shard.drain(TIME);
        log.addAll(result.records());
        var outcome = result.onCommitted(TIME).getFirst().outcome();
        if (outcome instanceof SchemaShard.Failed(var error)) {
            throw new ApiException(error);
        }
        if (outcome instanceof SchemaShard.Reservation reservation) {
            var lastId = Integer.toString(reservation.block().lastId());
            image =
                    image.with(
                            List.of(
                                    new ConfigSet(
                                            new ConfigScope.Cluster(),
                                            SchemaConfigKeys.RESERVED_ID.name(),
                                            lastId)));
            shard.handle(new SchemaShard.Event(1, reservation), TIME);
            write(change);
        }
    }

    private static void assertRejected(SchemaError expected, Runnable request) {
        assertThatThrownBy(request::run)
                .isInstanceOfSatisfying(
                        ApiException.class,
                        e -> assertThat(SchemaError.of(e.error())).contains(expected));
    }
}
