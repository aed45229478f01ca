// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.model.RecordSelector;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.broker.service.schema.decode.SchemaLookups;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

/// Selects the records of a read or a search, and decodes them with their schemas as far as the
/// filter and the response need it. Decoding counts towards the request's limit on work.
///
/// All records must have been written before this object is created; see [SchemaLookups]. Not
/// thread-safe.
final class DecodingSelector {

    final RecordSelector selector;
    private final SchemaDecoder decoder;
    private final DecodeScope filterScope;
    private final boolean decodes;

    /// @param decodes whether the response includes the JSON
    DecodingSelector(
            RecordSelector selector,
            SchemaDecoders decoders,
            RequestContext caller,
            boolean decodes) {
        this.selector = selector;
        this.decoder = decoders.open(caller);
        this.filterScope = decoders.filterScope(selector.usedParts());
        this.decodes = decodes;
    }

    SchemaLookups lookups() {
        return decoder.lookups();
    }

    /// Returns whether [#select] may be called. If not, [#lookups] has a missing schema.
    boolean isReady(Record record) {
        return !selector.isInTimeRange(record)
                || decoder.isReady(record, decodes ? DecodeScope.ALL : filterScope);
    }

    /// Returns the decoded data for the response, or null if the record is not selected.
    @Nullable DecodedParts select(Record record) {
        var tested =
                decoder.decode(
                        record, selector.isInTimeRange(record) ? filterScope : DecodeScope.NONE);
        var selected = selector.select(record, tested) ? forResponse(record, tested) : null;
        selector.addSteps(decoder.takeSteps());
        return selected;
    }

    private DecodedParts forResponse(Record record, DecodedParts tested) {
        if (!decodes) {
            return DecodedParts.NONE;
        }
        return filterScope.equals(DecodeScope.ALL)
                ? tested
                : decoder.decode(record, DecodeScope.ALL);
    }
}
