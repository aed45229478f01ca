// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.api.v1.RecordFilter;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.GroupDecision;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.wire.DecodeCodec;
import dev.weir.broker.service.fetch.wire.FilterProtos;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.consume.FilterCompiler;

/// Lets `weir consume` evaluate filters with the same code as a node. Stateless.
final class ServerFilterCompiler implements FilterCompiler {

    @Override
    public Compiled compile(RecordFilter filter, boolean isForGroup) {
        try {
            var matcher = RecordMatcher.compile(FilterProtos.fromProto(filter));
            return new Compiled(
                    (record, decoded) -> {
                        var parts = DecodeCodec.parts(decoded);
                        return isForGroup
                                ? toResult(matcher.evaluateForGroup(record, parts).decision())
                                : toResult(matcher.evaluate(record, parts).result());
                    },
                    matcher.usedParts().hasKey(),
                    matcher.usedParts().hasValue());
        } catch (ApiException e) {
            throw new CommandFailedException(e.error().message(), e);
        }
    }

    private static Result toResult(RecordMatcher.Result result) {
        return switch (result) {
            case MATCH -> Result.MATCH;
            case NO_MATCH -> Result.NO_MATCH;
            case INAPPLICABLE -> Result.INAPPLICABLE;
            case UNDECODABLE -> Result.UNDECODABLE;
            case TOO_EXPENSIVE -> Result.TOO_EXPENSIVE;
        };
    }

    private static Result toResult(GroupDecision decision) {
        return switch (decision) {
            case DELIVER -> Result.MATCH;
            case SKIP -> Result.NO_MATCH;
            case WRONG_TYPE -> Result.INAPPLICABLE;
            case UNDECODABLE -> Result.UNDECODABLE;
            case TOO_EXPENSIVE -> Result.TOO_EXPENSIVE;
        };
    }
}
