// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.api.v1.RecordFilter;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.wire.DecodeCodec;
import dev.weir.broker.service.fetch.wire.FilterProtos;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.consume.FilterCompiler;

/// Lets `weir consume` evaluate filters with the same code as a node. Stateless.
final class ServerFilterCompiler implements FilterCompiler {

    @Override
    public Compiled compile(RecordFilter filter) {
        try {
            var matcher = RecordMatcher.compile(FilterProtos.fromProto(filter));
            return new Compiled(
                    (record, decoded) ->
                            switch (matcher.evaluate(record, DecodeCodec.parts(decoded)).result()) {
                                case MATCH -> Result.MATCH;
                                case NO_MATCH -> Result.NO_MATCH;
                                case INAPPLICABLE -> Result.INAPPLICABLE;
                                case UNDECODABLE -> Result.UNDECODABLE;
                                case TOO_EXPENSIVE -> Result.TOO_EXPENSIVE;
                            },
                    matcher.usedParts().hasKey(),
                    matcher.usedParts().hasValue());
        } catch (ApiException e) {
            throw new CommandFailedException(e.error().message(), e);
        }
    }
}
