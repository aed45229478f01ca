// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.AlterSchemaSettingsRequest;
import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.api.v1.SchemaCompatibility;
import dev.weir.api.v1.SchemaMode;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `weir schema config` command, which shows and changes settings.
@Command(
        name = "config",
        description =
                "Shows or changes the settings of a subject. Without a subject, applies to the"
                        + " registry's settings, which are the defaults of all subjects.",
        footer = {
            "",
            "Examples:",
            "  weir schema config",
            "  weir schema config orders-value --compatibility full_transitive",
            "  weir schema config orders-value --mode readonly",
            "  weir schema config orders-value --reset"
        })
final class SchemaConfigCommand extends ClientCommand {
    /// The values of `--compatibility`.
    enum Level {
        NONE,
        BACKWARD,
        BACKWARD_TRANSITIVE,
        FORWARD,
        FORWARD_TRANSITIVE,
        FULL,
        FULL_TRANSITIVE
    }

    /// The values of `--mode`.
    enum Mode {
        READWRITE,
        READONLY,
        READONLY_OVERRIDE,
        IMPORT
    }

    @Parameters(
            arity = "0..1",
            paramLabel = "SUBJECT",
            description = "The subject, such as orders-value.")
    private String subject = "";

    @Option(
            names = "--compatibility",
            paramLabel = "LEVEL",
            description = "The rule for new versions: ${COMPLETION-CANDIDATES}.")
    private @Nullable Level level;

    @Option(
            names = "--mode",
            paramLabel = "MODE",
            description = "The accepted changes: ${COMPLETION-CANDIDATES}.")
    private @Nullable Mode mode;

    @Option(
            names = "--normalize",
            arity = "1",
            paramLabel = "true|false",
            description = "Whether all registrations and lookups normalize their schemas.")
    private @Nullable Boolean normalize;

    @Option(
            names = "--alias",
            paramLabel = "TARGET",
            description =
                    "Make the subject another name for this one. An empty value removes the"
                            + " setting.")
    private @Nullable String alias;

    @Option(
            names = "--compatibility-group",
            paramLabel = "PROPERTY",
            description =
                    "The metadata property whose value selects the versions that a schema is"
                            + " compared with. An empty value removes the setting.")
    private @Nullable String compatibilityGroup;

    @Option(
            names = "--default-metadata",
            paramLabel = "JSON",
            description =
                    "The metadata that a new version gets unless it has its own values. An empty"
                            + " value removes the setting.")
    private @Nullable String defaultMetadata;

    @Option(
            names = "--override-metadata",
            paramLabel = "JSON",
            description =
                    "The metadata that replaces a new version's own values. An empty value removes"
                            + " the setting.")
    private @Nullable String overrideMetadata;

    @Option(
            names = "--default-rule-set",
            paramLabel = "JSON",
            description =
                    "The rules that a new version gets unless it has its own with the same names."
                            + " An empty value removes the setting.")
    private @Nullable String defaultRuleSet;

    @Option(
            names = "--override-rule-set",
            paramLabel = "JSON",
            description =
                    "The rules that replace a new version's own with the same names. An empty value"
                            + " removes the setting.")
    private @Nullable String overrideRuleSet;

    @Option(
            names = "--reset",
            description = "First remove all settings, so that the defaults apply.")
    private boolean resets;

    @Option(names = "--force", description = "Allow the mode IMPORT although there are versions.")
    private boolean isForced;

    @Override
    protected void run(WeirClient client) {
        var change =
                AlterSchemaSettingsRequest.newBuilder()
                        .setSubject(subject)
                        .setClearConfig(resets)
                        .setClearMode(resets)
                        .setForce(isForced);
        if (level != null) {
            change.getSettingsBuilder()
                    .setCompatibility(SchemaCompatibility.valueOf("SCHEMA_COMPATIBILITY_" + level));
        }
        if (mode != null) {
            change.getSettingsBuilder().setMode(SchemaMode.valueOf("SCHEMA_MODE_" + mode));
        }
        if (normalize != null) {
            change.getSettingsBuilder().setNormalize(normalize);
        }
        if (alias != null) {
            change.getSettingsBuilder().setAlias(alias);
        }
        if (compatibilityGroup != null) {
            change.getSettingsBuilder().setCompatibilityGroup(compatibilityGroup);
        }
        if (defaultMetadata != null) {
            change.getSettingsBuilder().setDefaultMetadataJson(defaultMetadata);
        }
        if (overrideMetadata != null) {
            change.getSettingsBuilder().setOverrideMetadataJson(overrideMetadata);
        }
        if (defaultRuleSet != null) {
            change.getSettingsBuilder().setDefaultRuleSetJson(defaultRuleSet);
        }
        if (overrideRuleSet != null) {
            change.getSettingsBuilder().setOverrideRuleSetJson(overrideRuleSet);
        }
        var schemas = client.schemas();
        if (resets || change.hasSettings()) {
            var _ = schemas.alterSchemaSettings(change.build());
        }
        var settings =
                schemas.getSchemaSettings(
                        GetSchemaSettingsRequest.newBuilder().setSubject(subject).build());
        if (isJsonOutput()) {
            out().println(ProtoJsonConverter.of(settings));
        } else {
            SchemaText.print(out(), settings);
        }
    }
}
