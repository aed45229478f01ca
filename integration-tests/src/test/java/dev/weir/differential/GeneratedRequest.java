// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import com.fasterxml.jackson.databind.node.ObjectNode;

import org.apache.kafka.common.protocol.ApiKeys;

/// One generated request, identical for both brokers.
///
/// @param body may contain symbols (see [SymbolTable]) and fields that `version` does not have,
///   which are not sent
record GeneratedRequest(ApiKeys api, int version, ObjectNode body) {

    @Override
    public String toString() {
        return api.name + " v" + version + " " + JsonTreeUtils.printable(KafkaJsonCodec.sent(this));
    }
}
