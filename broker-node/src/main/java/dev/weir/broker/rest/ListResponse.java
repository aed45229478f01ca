// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonElement;

import java.util.stream.Stream;

/// Writes a JSON array page by page, and applies the parameters `offset` and `limit` to it. Not
/// thread-safe.
final class ListResponse {

    private final ResponseBody body;
    private final long startIndex;
    private final long endIndex;
    private long index;

    ListResponse(ResponseBody body, RequestTarget target) {
        int limit = target.number("limit");
        this.body = body;
        this.startIndex = Math.max(0, target.number("offset"));
        this.endIndex = limit > 0 ? startIndex + limit : Long.MAX_VALUE;
        body.append("[");
    }

    /// Adds items, and returns whether more are needed.
    boolean add(Stream<? extends JsonElement> items) {
        var text = new StringBuilder();
        items.forEachOrdered(
                item -> {
                    if (index >= startIndex && index < endIndex) {
                        text.append(index == startIndex ? "" : ",").append(item);
                    }
                    index++;
                });
        body.append(text.toString());
        return index < endIndex;
    }

    void end() {
        body.append("]");
    }
}
