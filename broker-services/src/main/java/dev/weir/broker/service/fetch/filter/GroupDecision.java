// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.filter;

/// The action that a consumer group or share group takes for a record under its filter. A group
/// never returns to a record that it skips, so it skips only those that are known not to match.
public enum GroupDecision {
    /// The record does not match, or merely lacks a field that the filter needs.
    SKIP,
    /// The record matches, or is a tombstone that the filter does not rule out.
    DELIVER,
    /// The record is delivered and marked, because a field has another type than the filter
    /// expects, or a conversion or calculation fails.
    WRONG_TYPE,
    /// The record is delivered and marked; see [RecordMatcher.Result#UNDECODABLE].
    UNDECODABLE,
    /// The record is delivered and marked; see [RecordMatcher.Result#TOO_EXPENSIVE].
    TOO_EXPENSIVE;

    /// A decision, and its cost in the steps of [RecordMatcher].
    public record Evaluation(GroupDecision decision, long steps) {}

    /// @param result the result of an evaluation in which operands of different types are an error
    /// @param hasWrongType whether an operation has failed although its operands were present
    static GroupDecision of(
            RecordMatcher.Result result, boolean hasWrongType, boolean isTombstone) {
        return switch (result) {
            case MATCH -> DELIVER;
            case NO_MATCH -> SKIP;
            case INAPPLICABLE -> isTombstone ? DELIVER : hasWrongType ? WRONG_TYPE : SKIP;
            case UNDECODABLE -> UNDECODABLE;
            case TOO_EXPENSIVE -> TOO_EXPENSIVE;
        };
    }
}
