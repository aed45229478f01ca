// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.SchemaResolver;

/// Creates a [SchemaDecoder] for each call or stream that reads records, and decides whether
/// filters see decoded data. Thread-safe; never blocks.
public final class SchemaDecoders {

    private final SchemaResolver resolver;

    public SchemaDecoders(SchemaResolver resolver) {
        this.resolver = resolver;
    }

    /// Returns a decoder with the caller's permissions. It needs no closing.
    public SchemaDecoder open(RequestContext caller) {
        return new SchemaDecoder(new SchemaLookups(resolver, caller));
    }

    /// Returns the scope for the filter of a read or a search.
    ///
    /// @param used the parts that the filter reads
    public DecodeScope filterScope(DecodeScope used) {
        return resolver.isInUse() ? used : DecodeScope.NONE;
    }

    /// Returns the scope for a group's filter.
    ///
    /// A group never returns to a skipped record, so this does not rely on
    /// [SchemaResolver#isInUse], which can be out of date.
    ///
    /// @param used the parts that the filter reads
    public DecodeScope groupFilterScope(DecodeScope used, String topic) {
        return new DecodeScope(used.hasKey(), used.hasValue(), topic);
    }
}
