// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.HeartbeatObject;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestPage;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.format.ObjectKind;
import dev.weir.remote.format.ObjectName;
import dev.weir.remote.store.ObjectStore;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// The keys of an object store and the newest manifest of each partition, read without a node.
///
/// @param keys without the clusters' heartbeat objects, which belong to no partition
/// @param manifests by the prefix of the partition's keys
public record BucketContent(ObjectStore store, Set<String> keys, Map<String, Manifest> manifests) {

    /// @throws ObjectStoreException.NotFound if a node deletes a listed manifest meanwhile
    public static BucketContent read(ObjectStore store) {
        var keys = new TreeSet<String>();
        store.forEach("", object -> keys.add(object.key()));
        keys.removeIf(key -> key.startsWith(HeartbeatObject.PREFIX));
        var manifests = new TreeMap<String, Manifest>();
        for (var key : keys.reversed()) {
            var parts = key.split("manifest/", 2);
            if (parts.length == 2 && !manifests.containsKey(parts[0])) {
                var id = ObjectId.parse(parts[1]).orElseThrow();
                manifests.put(parts[0], Manifest.decode(id, store.get(key, Manifest.MAX_BYTES)));
            }
        }
        return new BucketContent(store, keys, manifests);
    }

    /// Returns the entries of a partition's manifest, including those in its pages.
    public List<DataEntry> entries(String prefix) {
        var entries = new ArrayList<DataEntry>();
        for (var page : manifests.get(prefix).pages()) {
            var bytes = store.get(prefix + page.object(), ManifestPage.MAX_BYTES);
            entries.addAll(ManifestPage.decode(page.id(), bytes).entriesFrom(page.startOffset()));
        }
        entries.addAll(manifests.get(prefix).entries());
        return entries;
    }

    /// Returns the keys of the manifests and of all objects that they refer to.
    public Set<String> referencedKeys() {
        var referenced = new TreeSet<String>();
        manifests.forEach(
                (prefix, manifest) -> {
                    referenced.add(prefix + new ObjectName(ObjectKind.MANIFEST, manifest.id()));
                    manifest.pages().forEach(page -> referenced.add(prefix + page.object()));
                    for (var entry : entries(prefix)) {
                        entry.object().ifPresent(name -> referenced.add(prefix + name));
                    }
                });
        return referenced;
    }
}
