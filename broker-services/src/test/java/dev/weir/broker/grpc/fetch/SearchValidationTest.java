// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.fetch;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.SearchRequest;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.wire.SearchCodec;

import org.junit.jupiter.api.Test;

/// Tests the validation of `Search` requests.
class SearchValidationTest {

    @Test
    void errorNamesTheNegativeLimit() {
        assertRejected(SearchRequest.newBuilder().setMaxRecords(-1).build(), "max_records");
        assertRejected(SearchRequest.newBuilder().setMaxValueBytes(-1).build(), "max_value_bytes");
    }

    private static void assertRejected(SearchRequest request, String field) {
        assertThatThrownBy(() -> SearchCodec.query(request))
                .isInstanceOf(ApiException.class)
                .hasMessage(field + " must be 0 or more");
    }
}
