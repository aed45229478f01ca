// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.wire;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.SchemaContentValue;
import dev.weir.api.internal.v1.SchemaCounterValue;
import dev.weir.api.internal.v1.SchemaRecordKey;
import dev.weir.api.internal.v1.SchemaSettingsValue;
import dev.weir.api.internal.v1.SchemaVersionKey;
import dev.weir.api.internal.v1.SchemaVersionValue;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRecordCodec;
import dev.weir.broker.service.schema.state.SchemaFingerprints;
import dev.weir.broker.service.schema.state.SchemaRecord;
import dev.weir.broker.service.schema.state.SchemaRecord.Content;
import dev.weir.broker.service.schema.state.SchemaRecord.Counter;
import dev.weir.broker.service.schema.state.SchemaRecord.Settings;
import dev.weir.broker.service.schema.state.SchemaRecord.Version;
import dev.weir.broker.service.schema.state.SchemaRecord.VersionRemoved;
import dev.weir.broker.service.schema.state.SubjectVersion;
import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Encodes and decodes [SchemaRecord]s as the keys and values of `__weir_schemas`. The records
/// refer to no metadata, so they store no metadata offset.
public final class SchemaRecordCodec implements CoordinatorRecordCodec<SchemaRecord> {
    private static final HexFormat HEX = HexFormat.of();
    private static final int GUID_BYTES = 16;

    @Override
    public byte[] key(SchemaRecord record) {
        var key = SchemaRecordKey.newBuilder();
        switch (record) {
            case Counter _ -> key.setCounter(true);
            case Content content -> key.setId(content.id());
            case Version version -> key.setVersion(toProto(version.key()));
            case VersionRemoved removed -> key.setVersion(toProto(removed.key()));
            case Settings settings -> key.setSettings(settings.subject());
        }
        return key.build().toByteArray();
    }

    private static SchemaVersionKey toProto(SubjectVersion key) {
        return SchemaVersionKey.newBuilder()
                .setSubject(key.subject())
                .setVersion(key.version())
                .build();
    }

    @Override
    public byte @Nullable [] value(SchemaRecord record, long metadataOffset) {
        return switch (record) {
            case Counter counter ->
                    SchemaCounterValue.newBuilder()
                            .setHighestId(counter.highestId())
                            .setRecoveryEpoch(counter.recoveryEpoch())
                            .build()
                            .toByteArray();
            case Content content -> encodeContent(content);
            case Version version ->
                    SchemaVersionValue.newBuilder()
                            .setId(version.id())
                            .setDeleted(version.isDeleted())
                            .setOwner(version.owner().encode())
                            .build()
                            .toByteArray();
            case VersionRemoved _ -> null;
            case Settings settings when settings.isEmpty() -> null;
            case Settings settings ->
                    SchemaSettingsValue.newBuilder()
                            .setSettings(SchemaMessages.toProto(settings.values()))
                            .setOwner(settings.owner().encode())
                            .build()
                            .toByteArray();
        };
    }

    private static byte[] encodeContent(Content content) {
        var guid =
                ByteBuffer.allocate(GUID_BYTES)
                        .putLong(content.guid().getMostSignificantBits())
                        .putLong(content.guid().getLeastSignificantBits());
        var value =
                SchemaContentValue.newBuilder()
                        .setGuid(ByteString.copyFrom(guid.flip()))
                        .setFingerprint(
                                ByteString.copyFrom(HEX.parseHex(content.fingerprints().exact())))
                        .setNormalizedFingerprint(
                                ByteString.copyFrom(
                                        HEX.parseHex(content.fingerprints().normalized())))
                        .setOwner(content.owner().encode())
                        .addAllReferenceIds(content.referenceIds());
        content.definition().ifPresent(each -> value.setDefinition(SchemaMessages.toProto(each)));
        return value.build().toByteArray();
    }

    @Override
    public Stored<SchemaRecord> decode(ByteBuffer keyBytes, @Nullable ByteBuffer value)
            throws IOException {
        var key = SchemaRecordKey.parseFrom(keyBytes);
        return new Stored<>(value == null ? decodeTombstone(key) : decodeValue(key, value), 0);
    }

    private static SchemaRecord decodeTombstone(SchemaRecordKey key) throws IOException {
        return switch (key.getKeyCase()) {
            case VERSION -> new VersionRemoved(versionOf(key));
            case SETTINGS -> Settings.none(key.getSettings());
            case COUNTER, ID, KEY_NOT_SET ->
                    throw new IOException("unexpected tombstone of the type " + key.getKeyCase());
        };
    }

    private static SchemaRecord decodeValue(SchemaRecordKey key, ByteBuffer bytes)
            throws IOException {
        return switch (key.getKeyCase()) {
            case COUNTER -> {
                var value = SchemaCounterValue.parseFrom(bytes);
                yield new Counter(value.getHighestId(), value.getRecoveryEpoch());
            }
            case ID -> decodeContent(key.getId(), SchemaContentValue.parseFrom(bytes));
            case VERSION -> {
                var value = SchemaVersionValue.parseFrom(bytes);
                yield new Version(
                        versionOf(key),
                        value.getId(),
                        value.getDeleted(),
                        ResourceOwner.decode(value.getOwner()));
            }
            case SETTINGS -> {
                var value = SchemaSettingsValue.parseFrom(bytes);
                yield new Settings(
                        key.getSettings(),
                        SchemaMessages.fromProto(value.getSettings()),
                        ResourceOwner.decode(value.getOwner()));
            }
            case KEY_NOT_SET -> throw new IOException("unknown type of schema record");
        };
    }

    private static SubjectVersion versionOf(SchemaRecordKey key) {
        return new SubjectVersion(key.getVersion().getSubject(), key.getVersion().getVersion());
    }

    private static Content decodeContent(int id, SchemaContentValue value) throws IOException {
        var guid = value.getGuid().asReadOnlyByteBuffer();
        if (guid.remaining() != GUID_BYTES) {
            throw new IOException("schema " + id + " has an invalid GUID");
        }
        return new Content(
                id,
                new UUID(guid.getLong(), guid.getLong()),
                new SchemaFingerprints(
                        HEX.formatHex(value.getFingerprint().toByteArray()),
                        HEX.formatHex(value.getNormalizedFingerprint().toByteArray())),
                value.hasDefinition()
                        ? Optional.of(SchemaMessages.fromProto(value.getDefinition()))
                        : Optional.empty(),
                List.copyOf(value.getReferenceIdsList()),
                ResourceOwner.decode(value.getOwner()));
    }
}
