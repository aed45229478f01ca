// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session.wire;

import dev.weir.api.v1.TransactionOffsets;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.wire.GroupMembershipMessages;
import dev.weir.broker.service.transaction.session.SessionRequest;

/// Converts the consumer offsets of a transaction from their protobuf form. Stateless.
public final class TransactionOffsetsProtos {

    private TransactionOffsetsProtos() {}

    /// Converts and validates the offsets.
    ///
    /// @throws ApiException `INVALID_REQUEST`
    public static SessionRequest.Offsets fromProto(TransactionOffsets request) {
        var offsets = GroupMembershipMessages.offsets(request.getOffsetsList());
        offsets.forEach(each -> GroupApiErrors.requireOffset(each.offset()));
        return new SessionRequest.Offsets(
                request.getGroup(),
                request.getMemberId(),
                request.getMemberEpoch(),
                request.getAppliedFilter(),
                offsets);
    }
}
