// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.copy.TopicFilter;
import dev.weir.cli.copy.TopicPatternConverter;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.time.Duration;
import java.util.List;

/// The arguments that `weir backup create` and `weir backup restore` share.
final class BackupOptions {
    @Mixin private BackupLocationOptions location = new BackupLocationOptions();

    @Option(
            names = "--topic",
            converter = TopicPatternConverter.class,
            paramLabel = "NAME",
            description =
                    "Include only the matching topics; * matches any characters. May be repeated."
                            + " Default: all.")
    private List<String> topics = List.of();

    @Option(
            names = "--exclude",
            converter = TopicPatternConverter.class,
            paramLabel = "NAME",
            description = "Skip the matching topics. May be repeated.")
    private List<String> excluded = List.of();

    @Option(
            names = "--retry-timeout",
            paramLabel = "DURATION",
            defaultValue = "2m",
            converter = UnitConverters.Millis.class,
            description =
                    "How long to retry while a partition, group or bucket is unavailable. Default:"
                            + " ${DEFAULT-VALUE}.")
    private long retryTimeoutMs;

    @Option(
            names = "--skip-security",
            description = "Leave out the ACLs and quotas, which need permissions on the cluster.")
    private boolean skipsSecurity;

    @Option(
            names = "--skip-schemas",
            description =
                    "Leave out the schema registry. Records that were written with a schema cannot"
                            + " be decoded without it.")
    private boolean skipsSchemas;

    boolean skipsSchemas() {
        return skipsSchemas;
    }

    boolean skipsSecurity() {
        return skipsSecurity;
    }

    BackupLocationOptions location() {
        return location;
    }

    TopicFilter filter() {
        return new TopicFilter(topics, excluded);
    }

    Duration retryTimeout() {
        return Duration.ofMillis(retryTimeoutMs);
    }
}
