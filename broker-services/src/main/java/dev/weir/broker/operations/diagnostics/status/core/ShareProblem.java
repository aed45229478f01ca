// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import dev.weir.broker.foundation.problem.core.HealthCode;

/// A problem of a share group that its coordinator detects, and that needs an operator.
public enum ShareProblem {
    FAILING(
            HealthCode.SHARE_RECORDS_FAILING,
            "has records that keep failing",
            "The group keeps them and retries. Fix the handler, set a dead-letter topic, or give up"
                    + " a record that can never succeed."),
    DISCARDED(
            HealthCode.SHARE_RECORDS_GIVEN_UP,
            "has discarded records",
            "They were rejected, reached the group's delivery limit or were given up, and the group"
                    + " has no dead-letter topic. Set one to keep such records. This finding ends"
                    + " after an hour without a discard."),
    DEAD_LETTERS(
            HealthCode.DEAD_LETTERS_FAILING,
            "cannot write dead letters",
            "The group keeps the records and retries. Remove the cause."),
    LAGGING(HealthCode.GROUP_LAGGING, "cannot keep up", "Check the workers, or start more."),
    WITHOUT_MEMBERS(
            HealthCode.GROUP_WITHOUT_MEMBERS,
            "has had no members for a minute while records were waiting",
            "Start a worker, or delete the group if it is no longer needed."),
    STALLED(
            HealthCode.SHARE_GROUP_STALLED,
            "has been stalled for a minute in a partition that is unreadable or at a limit",
            "No record is dropped. Remove the cause."),
    REMOVED(
            HealthCode.SHARE_RECORDS_REMOVED,
            "has lost unfinished records to retention or truncation within the last hour",
            "Raise the topic's retention or add workers, and produce the records again.");

    private final HealthCode code;
    private final String condition;
    private final String remedy;

    ShareProblem(HealthCode code, String condition, String remedy) {
        this.code = code;
        this.condition = condition;
        this.remedy = remedy;
    }

    public HealthCode code() {
        return code;
    }

    /// Returns the text that follows the group's name in a sentence.
    public String condition() {
        return condition;
    }

    /// Returns the consequence and the remedy, as sentences.
    public String remedy() {
        return remedy;
    }
}
