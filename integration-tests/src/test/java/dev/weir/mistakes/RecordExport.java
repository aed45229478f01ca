// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.it.tiered.BucketContent;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.mistakes.model.StoredRecords;
import dev.weir.remote.store.ObjectStoreException;
import dev.weir.remote.store.StoreLocation;
import dev.weir.testkit.Await;
import dev.weir.testkit.FileTrees;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/// Finds the records that an operator could still recover from a test cluster's files, its backup
/// or its bucket. They do not count as destroyed, even if consumers can no longer read them.
final class RecordExport {
    private static final Disk DISK = new RealDisk();

    private RecordExport() {}

    /// Returns the values of the records on the nodes and [outside them][#outsideNodes].
    ///
    /// Only the files of assigned replicas are read on a node that serves requests, because `weir
    /// quarantine` must export everything else. All files of any other node count.
    static Set<String> exportable(MistakeCluster cluster, OperatorCommands commands) {
        var values = new HashSet<String>();
        for (var machine : cluster.machines()) {
            var view = MistakeCluster.viewOf(machine);
            if (view.isPresent()) {
                var replicas = view.get().ownReplicas().keySet();
                values.addAll(
                        StoredRecords.on(machine, file -> replicas.contains(file.getParent())));
                values.addAll(commands.exportQuarantine(machine));
            } else {
                values.addAll(StoredRecords.on(machine));
            }
        }
        values.addAll(outsideNodes(cluster));
        return values;
    }

    /// Returns the records in the backup, in the replicas that the operator has moved aside, and in
    /// the bucket.
    static Set<String> outsideNodes(MistakeCluster cluster) {
        var values = new HashSet<>(StoredRecords.inSegments(DISK, cluster.asideDir()));
        for (var file : FileTrees.files(cluster.backupDir().resolve("segments"))) {
            values.addAll(StoredRecords.inFile(DISK, file));
        }
        values.addAll(inBucket(cluster.bucketDir()));
        return values;
    }

    /// Returns the records that a restore would find in a directory of tiered storage: those of
    /// each partition's newest manifest. Call it after reading the disks, which records leave for
    /// the bucket.
    static Set<String> inBucket(Path bucket) {
        return inBucket(bucket, _ -> true);
    }

    /// Like [#inBucket(Path)], for the partitions whose key prefix `isIncluded` accepts.
    static Set<String> inBucket(Path bucket, Predicate<String> isIncluded) {
        var values = new HashSet<String>();
        if (!Files.isDirectory(bucket)) {
            return values;
        }
        try (var store = new StoreLocation.Directory(bucket).open()) {
            var content =
                    Await.await("a listing whose manifests still exist")
                            .ignoreException(ObjectStoreException.NotFound.class)
                            .until(() -> BucketContent.read(store), _ -> true);
            for (var prefix : content.manifests().keySet().stream().filter(isIncluded).toList()) {
                for (var entry : content.entries(prefix)) {
                    // An object this small has one chunk, which starts with its batches.
                    entry.object()
                            .map(name -> StoredRecords.inFile(DISK, bucket.resolve(prefix + name)))
                            .ifPresent(values::addAll);
                }
            }
        }
        return values;
    }
}
