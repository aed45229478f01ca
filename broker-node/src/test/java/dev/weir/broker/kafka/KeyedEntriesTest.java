// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopicCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashCollection;
import org.apache.kafka.common.utils.internals.ImplicitLinkedHashMultiCollection;
import org.junit.jupiter.api.Test;

import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.ListIterator;
import java.util.Random;
import java.util.stream.Stream;

/// Tests that Weir's replacements of Kafka's `ImplicitLinkedHashCollection` classes behave like the
/// originals, which a separate class loader loads from `kafka-clients`.
class KeyedEntriesTest {

    private static final List<String> KEYS = List.of("AaAa", "AaBB", "BBAa", "a", "b", "c", "");

    /// An entry that fails if its key is read.
    private static final class Unreadable extends CreatePartitionsTopic {
        @Override
        public boolean elementKeysAreEqual(Object other) {
            throw new AssertionError("the key was compared");
        }

        @Override
        public boolean equals(Object other) {
            throw new AssertionError("the key was compared");
        }

        @Override
        public int hashCode() {
            throw new AssertionError("the key was hashed");
        }
    }

    @Test
    void kafkaMessagesUseWeirsImplementation() {
        assertThat(KeyedEntries.isInUse()).isTrue();
    }

    @Test
    void addsIteratesAndRemovesWithoutReadingKeys() {
        var entries = new CreatePartitionsTopicCollection();
        for (int i = 0; i < 1_000; i++) {
            entries.mustAdd(new Unreadable());
        }
        assertThat(entries.stream().mapToInt(_ -> 1).sum()).isEqualTo(1_000);
        entries.removeIf(_ -> true);
        assertThat(entries.size()).isZero();
    }

    @Test
    void hasEveryPublicMemberOfLibrary() throws Exception {
        try (var library = library()) {
            for (var type :
                    List.<Class<?>>of(
                            ImplicitLinkedHashCollection.class,
                            ImplicitLinkedHashCollection.Element.class,
                            ImplicitLinkedHashMultiCollection.class)) {
                assertThat(publicMembers(type))
                        .containsExactlyInAnyOrderElementsOf(
                                publicMembers(library.loadClass(type.getName())));
            }
        }
    }

    @Test
    void behavesLikeLibrary() throws Exception {
        try (var library = library()) {
            for (var type :
                    List.<Class<?>>of(
                            ImplicitLinkedHashCollection.class,
                            CreatePartitionsTopicCollection.class)) {
                for (int seed = 0; seed < 30; seed++) {
                    assertThat(run(getClass().getClassLoader(), type.getName(), seed))
                            .as("%s with seed %d", type.getSimpleName(), seed)
                            .isEqualTo(run(library, type.getName(), seed));
                }
            }
        }
    }

    @Test
    void findsDistinctAndRepeatedKeys() {
        var entries =
                new EntriesByKey<String>(
                        List.of("b", "Aa", "BB", "B", "b"), String.CASE_INSENSITIVE_ORDER);

        assertThat(entries.distinct()).containsExactly("b", "Aa", "BB");
        assertThat(entries.distinct()).filteredOn(entries::isRepeated).containsExactly("b");
    }

    private static URLClassLoader library() {
        var jar = Uuid.class.getProtectionDomain().getCodeSource().getLocation();
        return new URLClassLoader(new URL[] {jar}, ClassLoader.getPlatformClassLoader());
    }

    private static List<String> publicMembers(Class<?> type) {
        return Stream.<Member[]>of(
                        type.getDeclaredMethods(),
                        type.getDeclaredConstructors(),
                        type.getDeclaredFields())
                .flatMap(members -> Stream.of(members))
                .filter(member -> Modifier.isPublic(member.getModifiers()))
                .map(Member::toString)
                .toList();
    }

    /// Applies random operations to a new collection, and returns their results.
    @SuppressWarnings("unchecked")
    private static List<String> run(ClassLoader loader, String typeName, int seed)
            throws Exception {
        var type = loader.loadClass(typeName);
        var element = loader.loadClass(ImplicitLinkedHashCollection.Element.class.getName());
        var topic = loader.loadClass(CreatePartitionsTopic.class.getName());
        var entries = (Collection<Object>) type.getConstructor().newInstance();
        var view = (List<Object>) type.getMethod("valuesList").invoke(entries);
        var random = new Random(seed);
        var results = new ArrayList<String>();
        var removed = new ArrayList<>();
        for (int step = 0; step < 60; step++) {
            var fresh = topic.getConstructor().newInstance();
            topic.getMethod("setName", String.class)
                    .invoke(fresh, KEYS.get(random.nextInt(KEYS.size())));
            topic.getMethod("setCount", int.class).invoke(fresh, step);
            var member = view.isEmpty() ? null : view.get(random.nextInt(view.size()));
            Object result =
                    switch (member == null ? 0 : random.nextInt(11)) {
                        case 0, 1, 2, 3 -> entries.add(fresh);
                        case 4 -> entries.add(removed.isEmpty() ? member : removed.removeLast());
                        case 5 -> entries.remove(member) && removed.add(member);
                        case 6 -> entries.contains(fresh);
                        case 7 -> type.getMethod("find", element).invoke(entries, fresh) == null;
                        case 8 -> type.getMethod("moveToEnd", element).invoke(entries, member);
                        case 9 -> walk(view.listIterator(random.nextInt(view.size())), random);
                        default ->
                                type.getMethod("sort", Comparator.class)
                                        .invoke(entries, Comparator.comparing(Object::toString));
                    };
            results.add(result + " " + entries.size() + " " + entries + " " + entries.hashCode());
        }
        return results;
    }

    private static String walk(ListIterator<Object> cursor, Random random) {
        var entry =
                cursor.hasPrevious() && random.nextBoolean() ? cursor.previous() : cursor.next();
        cursor.remove();
        return entry + " " + cursor.nextIndex() + " " + cursor.hasNext();
    }
}
