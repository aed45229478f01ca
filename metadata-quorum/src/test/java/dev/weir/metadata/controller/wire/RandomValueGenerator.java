// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.security.ScramVerifier;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.RemoteLogCommit;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.PartitionState;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// Generates random instances of records and sealed interfaces by reflection, so that tests cover
/// new types automatically.
final class RandomValueGenerator {

    private final Random random;

    RandomValueGenerator(long seed) {
        random = new Random(seed);
    }

    /// Returns all concrete subtypes of a sealed interface.
    static List<Class<?>> concreteTypes(Class<?> sealed) {
        if (!sealed.isSealed()) {
            return List.of(sealed);
        }
        return Arrays.stream(sealed.getPermittedSubclasses())
                .flatMap(permitted -> concreteTypes(permitted).stream())
                .toList();
    }

    /// Returns a random value of `type`.
    Object value(Type type) {
        if (type instanceof ParameterizedType generic) {
            return collection((Class<?>) generic.getRawType(), generic.getActualTypeArguments());
        }
        var raw = (Class<?>) type;
        if (raw == PartitionState.class) {
            return partitionState();
        }
        if (raw == RemoteLogState.class) {
            long start = random.nextInt(1_000);
            return new RemoteLogState(
                    10 + random.nextInt(90),
                    random.nextInt(9),
                    random.nextLong(),
                    start,
                    start + random.nextInt(9),
                    random.nextInt(9) - 1,
                    random.nextInt(999),
                    random.nextLong());
        }
        if (raw == RemoteLogCommit.class) {
            return new RemoteLogCommit(
                    (TopicIdPartition) value(TopicIdPartition.class),
                    random.nextInt(9),
                    random.nextInt(9),
                    (RemoteLogState) value(RemoteLogState.class));
        }
        if (raw == ControllerCommand.Attributed.class) {
            var command = value(ControllerCommand.DeleteTopic.class);
            return new ControllerCommand.Attributed(
                    (ControllerCommand) command,
                    (MetadataChangeAuthor) value(MetadataChangeAuthor.class));
        }
        if (raw == ControllerCommand.Combined.class) {
            return new ControllerCommand.Combined(
                    Stream.generate(
                                    () ->
                                            (ControllerCommand)
                                                    value(ControllerCommand.CreateTopic.class))
                            .limit(3)
                            .toList());
        }
        if (raw == int.class || raw == Integer.class) {
            return 1 + random.nextInt(60_000);
        }
        if (raw == long.class) {
            return random.nextLong(Long.MAX_VALUE);
        }
        if (raw == Double.class) {
            return random.nextDouble();
        }
        if (raw == ScramVerifier.class) {
            return new ScramVerifier(bytes(), random.nextInt(20_000), bytes(), bytes());
        }
        if (raw == boolean.class) {
            return random.nextBoolean();
        }
        if (raw == String.class) {
            return "text-é-" + random.nextInt();
        }
        if (raw == ResourceOwner.class) {
            var name = (String) value(String.class);
            return any(
                    List.of(
                            ResourceOwner.user(name),
                            ResourceOwner.address("::1", name),
                            ResourceOwner.SYSTEM,
                            ResourceOwner.UNKNOWN));
        }
        if (raw == UUID.class) {
            return new UUID(random.nextLong(), random.nextLong());
        }
        if (raw == OptionalInt.class) {
            return random.nextBoolean()
                    ? OptionalInt.of(random.nextInt(1_000))
                    : OptionalInt.empty();
        }
        if (raw.isEnum()) {
            return any(List.of(raw.getEnumConstants()));
        }
        return raw.isSealed() ? value(any(concreteTypes(raw))) : instance(raw);
    }

    private Object collection(Class<?> raw, Type[] arguments) {
        int size = random.nextInt(4) + 1;
        if (raw == Optional.class) {
            return random.nextBoolean() ? Optional.of(value(arguments[0])) : Optional.empty();
        }
        if (raw == List.class) {
            var list = new ArrayList<>();
            for (int i = 0; i < size; i++) {
                list.add(value(arguments[0]));
            }
            return list;
        }
        if (raw == SortedSet.class) {
            var set = new TreeSet<>();
            for (int i = 0; i < size; i++) {
                set.add(value(arguments[0]));
            }
            return set;
        }
        if (raw == SortedMap.class) {
            var map = new TreeMap<>();
            for (int i = 0; i < size; i++) {
                map.put(value(arguments[0]), value(arguments[1]));
            }
            return map;
        }
        throw new IllegalStateException("cannot generate values of " + raw);
    }

    private Object instance(Class<?> type) {
        var components = type.getRecordComponents();
        var types =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        var values = Arrays.stream(components).map(component -> value(component.getGenericType()));
        try {
            var constructor = type.getDeclaredConstructor(types);
            constructor.setAccessible(true);
            return constructor.newInstance(values.toArray());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(type.getName(), e);
        }
    }

    private PartitionState partitionState() {
        var ids = List.of(4, 1, 9, 7);
        var directories = ids.stream().map(_ -> (UUID) value(UUID.class)).toList();
        var leaderEpoch = random.nextInt(100);
        return PartitionState.builder(ids, directories)
                .isr(List.of(4, 1))
                .elr(List.of(9))
                .recovering(List.of(7))
                .leader(random.nextBoolean() ? OptionalInt.of(1) : OptionalInt.empty())
                .leaderEpoch(leaderEpoch)
                .partitionEpoch(random.nextInt(100))
                .fsyncUnproven(random.nextBoolean())
                .uncleanEpoch(random.nextInt(leaderEpoch + 1))
                .reopenedEpoch(random.nextInt(leaderEpoch + 1))
                .deleted((DeletionBoundary) value(DeletionBoundary.class))
                .remoteLog((RemoteLogState) value(RemoteLogState.class))
                .acknowledgedUncleanEpoch(random.nextInt(leaderEpoch + 1))
                .build();
    }

    private byte[] bytes() {
        var bytes = new byte[1 + random.nextInt(64)];
        random.nextBytes(bytes);
        return bytes;
    }

    private <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}
