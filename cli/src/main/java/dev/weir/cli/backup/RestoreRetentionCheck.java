// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.RestoreOptions.Expiry;
import dev.weir.cli.backup.core.Retention;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigUnit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Finds the topics whose retention would delete restored records, and applies the operator's
/// choice to them. Not thread-safe.
final class RestoreRetentionCheck {
    /// Ends the error of a restore for which the operator has made no choice.
    static final String REMEDY =
            "add --keep-expired to turn that retention off, or --allow-expiry to let the records"
                    + " expire";

    private static final int MAX_NAMED_TOPICS = 5;

    private final Expiry choice;
    private final Consumer<String> warnings;
    private final long nowMs = System.currentTimeMillis();

    /// The cause for each topic that needs a choice.
    private final List<String> undecided = new ArrayList<>();

    RestoreRetentionCheck(Expiry choice, Consumer<String> warnings) {
        this.choice = choice;
        this.warnings = warnings;
    }

    /// Returns the overrides with which a topic is restored.
    ///
    /// @param overrides valid values
    /// @param defaults the target cluster's
    Map<String, String> apply(
            VerifiedTopic verified, Map<String, String> overrides, Map<String, String> defaults) {
        var effective = new HashMap<>(defaults);
        effective.putAll(overrides);
        var retention = Retention.of(effective);
        var result = new TreeMap<>(overrides);
        var name = verified.topic().name();
        if (retention.isExpired(verified.oldestTimestampMs(), nowMs)) {
            decide(
                    "topic %s has records that are older than its retention.ms of %s"
                            .formatted(name, ConfigUnit.MILLISECONDS.format(retention.ms())),
                    ConfigKeys.RETENTION_MS.name(),
                    result);
        }
        if (retention.bytes() >= 0 && verified.maxPartitionBytes() > retention.bytes()) {
            decide(
                    "topic %s has a partition that is larger than its retention.bytes of %s"
                            .formatted(name, ConfigUnit.BYTES.format(retention.bytes())),
                    ConfigKeys.RETENTION_BYTES.name(),
                    result);
        }
        return result;
    }

    private void decide(String cause, String key, Map<String, String> overrides) {
        if (choice == Expiry.KEEP) {
            overrides.put(key, "-1");
            warnings.accept(
                    "%s, so it gets %s=-1 and grows until you set a limit with 'weir topic alter'"
                            .formatted(cause, key));
        } else if (choice == Expiry.ALLOW) {
            warnings.accept(cause + ", so retention deletes its oldest records after the restore");
        } else {
            undecided.add(cause);
        }
    }

    /// @throws BackupException if [#apply] has found records that would expire unasked
    void requireChoice() {
        if (!undecided.isEmpty()) {
            int named = Math.min(MAX_NAMED_TOPICS, undecided.size());
            throw new BackupException(
                    "retention would delete restored records, so nothing was restored (%s%s): %s"
                            .formatted(
                                    String.join("; ", undecided.subList(0, named)),
                                    named == undecided.size()
                                            ? ""
                                            : "; and %d more".formatted(undecided.size() - named),
                                    REMEDY));
        }
    }
}
