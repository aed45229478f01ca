// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.api.v1.DeleteTopicResponse;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `weir topic delete` command.
@Command(
        name = "delete",
        description = {
            "Deletes a topic and all of its records, including those in quarantine (see"
                    + " 'weir quarantine list'). This cannot be undone.",
            "On a terminal, it first shows how many records the topic has, and asks."
        },
        footer = {
            "",
            "Examples:",
            "  weir topic delete orders --dry-run",
            "  weir topic delete orders"
        })
final class DeleteTopicCommand extends ClientCommand {

    @Parameters(paramLabel = "TOPIC")
    private String topic = "";

    @Option(names = "--if-exists", description = "Succeed if the topic does not exist.")
    private boolean ifExists;

    @Mixin private DeletionOptions options = new DeletionOptions();

    @Override
    protected String topicName() {
        return topic;
    }

    @Override
    protected String missingTopicHint(String name) {
        return TOPIC_LIST_HINT;
    }

    @Override
    protected void run(WeirClient client) {
        var admin = client.admin();
        try {
            if (options.isDryRun()) {
                preview(TopicContents.of(admin.describeTopic(topic).getTopic()));
                return;
            }
            var deleted = options.mustAsk() ? deleteIfConfirmed(admin) : admin.deleteTopic(topic);
            report(/* isDeleted= */ true);
            for (int nodeId : deleted.getUnavailableNodesList()) {
                err().printf(
                                "node %d is down, and keeps the topic's files until 24 hours after"
                                        + " it returns%n",
                                nodeId);
            }
        } catch (ClientException.Rejected e) {
            if (!ifExists || !e.reason().equals(ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION)) {
                throw e;
            }
            report(/* isDeleted= */ false);
        }
    }

    private DeleteTopicResponse deleteIfConfirmed(Admin admin) {
        var shown = admin.describeTopic(topic).getTopic();
        err().println(effect(TopicContents.of(shown)));
        ConfirmationOptions.ask(this);
        return admin.deleteTopic(shown);
    }

    private String effect(TopicContents contents) {
        return "This deletes topic %s with %s, and the offsets that groups have in it."
                .formatted(topic, contents.describe());
    }

    private void preview(TopicContents contents) {
        if (isJsonOutput()) {
            out().println(
                            JsonBuilder.object()
                                    .put("dryRun", true)
                                    .put("topic", topic)
                                    .put("partitions", contents.partitions())
                                    .put(
                                            "records",
                                            contents.unknownPartitions() == 0
                                                    ? contents.records()
                                                    : null));
        } else {
            out().println(effect(contents));
        }
        err().println("dry run: nothing was deleted");
    }

    private void report(boolean isDeleted) {
        if (isJsonOutput()) {
            out().println(JsonBuilder.object().put("deleted", isDeleted ? topic : null));
        } else {
            out().println("topic " + topic + (isDeleted ? " deleted" : " does not exist"));
        }
    }
}
