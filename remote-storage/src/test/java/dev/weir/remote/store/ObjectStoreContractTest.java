// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;

/// The behavior that all implementations of [ObjectStore] share.
abstract class ObjectStoreContractTest {

    ObjectStore store;

    /// Returns a new, empty store.
    abstract ObjectStore newStore();

    @BeforeEach
    void openStore() {
        store = newStore();
    }

    @AfterEach
    void closeStore() {
        store.close();
    }

    static byte[] bytes(int length) {
        var bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        return bytes;
    }

    List<String> keys(String prefix) {
        var keys = new ArrayList<String>();
        store.forEach(prefix, object -> keys.add(object.key()));
        return keys;
    }

    @Test
    void writesAndReadsBuffersWithoutMovingThem() {
        var content = bytes(1_200_000);
        var direct = ByteBuffer.allocateDirect(content.length).put(content).position(100);
        store.put("a/b", List.of(ByteBuffer.wrap(content, 0, 100), ByteBuffer.allocate(0), direct));
        assertThat(direct.position()).isEqualTo(100);
        assertThat(store.get("a/b", content.length)).isEqualTo(content);

        var first = ByteBuffer.allocateDirect(100_005).position(5);
        var second = ByteBuffer.allocate(9);
        store.getRange("a/b", 7, List.of(first, second));
        assertThat(first).isEqualTo(ByteBuffer.wrap(content, 7, 100_000));
        assertThat(second).isEqualTo(ByteBuffer.wrap(content, 100_007, 9));
    }

    @Test
    void replacesAnObjectUnlessTheWriteIsConditional() {
        assertThat(store.putIfAbsent("a", bytes(1))).isTrue();
        assertThat(store.putIfAbsent("a", bytes(2))).isFalse();
        assertThat(store.get("a", 10)).isEqualTo(bytes(1));
        store.put("a", bytes(0));
        assertThat(store.get("a", 10)).isEmpty();
        assertThat(keys("")).containsExactly("a");
    }

    @Test
    void reportsAMissingObjectExceptToADeletion() {
        store.delete("a/b");
        assertThatThrownBy(() -> store.get("a/b", 1))
                .isInstanceOf(ObjectStoreException.NotFound.class)
                .hasMessageContaining("a/b");
        assertThatThrownBy(() -> store.getRange("a/b", 1, 1))
                .isInstanceOf(ObjectStoreException.NotFound.class);
        assertThatThrownBy(() -> store.copy(store, "a/b", "c"))
                .isInstanceOf(ObjectStoreException.NotFound.class);
    }

    @Test
    void reportsAnObjectOfTheWrongSize() {
        store.put("a", bytes(10));
        assertThat(store.getRange("a", 0, 10)).isEqualTo(bytes(10));
        assertThatThrownBy(() -> store.get("a", 9))
                .isInstanceOf(ObjectStoreException.WrongSize.class);
        assertThatThrownBy(() -> store.getRange("a", 5, 6))
                .isInstanceOf(ObjectStoreException.WrongSize.class);
        assertThatThrownBy(() -> store.getRange("a", 20, 1))
                .isInstanceOf(ObjectStoreException.WrongSize.class);
    }

    @Test
    void listsOnlyTheGivenPrefix() {
        List.of("t/1/data/a", "t/1/b", "t/10/c", "t/d").forEach(key -> store.put(key, bytes(3)));
        assertThat(keys("t/1/")).containsExactlyInAnyOrder("t/1/data/a", "t/1/b");
        assertThat(keys("u/")).isEmpty();
        assertThat(store.list("", Optional.empty()).objects())
                .hasSize(4)
                .allMatch(object -> object.sizeBytes() == 3);
        assertThat(store.listDirectories("t/")).containsExactly("1", "10");
        assertThat(store.listDirectories("")).containsExactly("t");
    }

    @Test
    void copiesFromOtherStores() {
        for (var source : List.of(newStore(), new InMemoryObjectStore())) {
            try (source) {
                source.put("a/b", bytes(10));
                store.copy(source, "a/b", "c/d");
                source.delete("a/b");
                assertThat(store.get("c/d", 10)).isEqualTo(bytes(10));
                store.delete("c/d");
            }
        }
    }

    @Test
    void rejectsKeysThatLeaveTheLocation() {
        for (var key : List.of("../a", "/a", "a//b", "a/", "")) {
            assertThatThrownBy(() -> store.delete(key))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> keys("t/1")).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void passesTheProbeWithoutLeavingAnObject() {
        StoreProbe.run(store);
        assertThat(keys("")).isEmpty();
    }

    @Test
    @Tag("tiered-storage")
    void continuesAListingWhoseObjectsAreDeleted() {
        var written = IntStream.range(0, 1_050).mapToObj(i -> "t/" + i % 30 + "/" + i).toList();
        written.forEach(key -> store.put(key, bytes(1)));
        assertThat(keys("t/")).containsExactlyInAnyOrderElementsOf(written);
        store.forEach("t/", object -> store.delete(object.key()));
        assertThat(keys("")).isEmpty();
    }

    @Test
    @Tag("tiered-storage")
    void storesAnObjectOfFullSize() {
        var content = bytes(33 << 20);
        store.put("a", content);
        store.copy(store, "a", "b");
        assertThat(Arrays.mismatch(store.get("b", content.length), content)).isEqualTo(-1);
    }
}
