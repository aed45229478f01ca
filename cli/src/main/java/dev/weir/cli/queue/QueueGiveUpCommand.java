// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.queue;

import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The `weir queue give-up` command, which ends the retries of one record.
@Command(
        name = "give-up",
        description = {
            "Stops delivering one record to a share group, as if a worker had rejected it.",
            "It is copied to the group's dead-letter topic, if there is one. Otherwise it is",
            "counted as discarded. It stays in its topic, and other groups still receive it."
        },
        footer = {"", "Examples:", "  weir queue give-up shipping orders 0 0"})
final class QueueGiveUpCommand extends AbstractQueueCommand {

    @Parameters(index = "1", paramLabel = "TOPIC", description = "The record's topic.")
    private String topic = "";

    @Parameters(index = "2", paramLabel = "PARTITION", description = "The record's partition.")
    private int partition;

    @Parameters(index = "3", paramLabel = "OFFSET", description = "The record's offset.")
    private long offset;

    @Override
    protected void run(WeirClient client) {
        var id = new TopicPartition(topic, partition);
        boolean isGivenUp = client.admin().shareGroups().giveUp(group(), id, offset).getGivenUp();
        if (isJsonOutput()) {
            out().println(JsonBuilder.object().put("givenUp", isGivenUp));
        } else {
            out().printf(
                            "offset %d of %s %s%n",
                            offset,
                            id,
                            isGivenUp ? "was given up" : "is already finished or given up");
        }
    }
}
