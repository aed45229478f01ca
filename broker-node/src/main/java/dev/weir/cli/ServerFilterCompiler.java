// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.api.v1.RecordFilter;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.fetch.wire.FilterProtos;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.consume.FilterCompiler;
import dev.weir.record.Record;

import java.util.function.Function;

/// Lets `weir consume` evaluate filters with the same code as a node. Stateless.
final class ServerFilterCompiler implements FilterCompiler {

    @Override
    public Function<Record, Result> compile(RecordFilter filter) {
        try {
            var matcher = RecordMatcher.compile(FilterProtos.fromProto(filter));
            return record ->
                    switch (matcher.test(record)) {
                        case MATCH -> Result.MATCH;
                        case NO_MATCH -> Result.NO_MATCH;
                        case INAPPLICABLE -> Result.INAPPLICABLE;
                        case UNDECODABLE -> Result.UNDECODABLE;
                        case TOO_EXPENSIVE -> Result.TOO_EXPENSIVE;
                    };
        } catch (ApiException e) {
            throw new CommandFailedException(e.error().message(), e);
        }
    }
}
