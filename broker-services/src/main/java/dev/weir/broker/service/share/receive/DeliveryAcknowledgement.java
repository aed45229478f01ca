// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.ShareLimits;

/// A client's decision about one delivery of its [ReceiveStream].
///
/// @param delayMs as in [Acknowledgement]
/// @param reason as in [Acknowledgement]
public record DeliveryAcknowledgement(
        long deliveryId, Acknowledgement.Type type, int delayMs, String reason) {

    /// Returns an acknowledgement with the default delay and no reason.
    public static DeliveryAcknowledgement of(long deliveryId, Acknowledgement.Type type) {
        return new DeliveryAcknowledgement(deliveryId, type, Acknowledgement.DEFAULT_DELAY, "");
    }

    /// Returns a release with a given delay.
    ///
    /// @throws ApiException `INVALID_REQUEST` unless the delay is from 0 to 12 hours
    public static DeliveryAcknowledgement release(long deliveryId, int delayMs) {
        if (delayMs < 0 || delayMs > ShareLimits.MAX_DELAY_MS) {
            throw new ApiException(
                    ApiError.badField(
                            "release.delay_ms",
                            "must be between 0 and %d, not %d"
                                    .formatted(ShareLimits.MAX_DELAY_MS, delayMs)));
        }
        return new DeliveryAcknowledgement(deliveryId, Acknowledgement.Type.RELEASE, delayMs, "");
    }

    /// Returns a rejection, with its reason truncated to [ShareLimits#MAX_REASON_LENGTH].
    public static DeliveryAcknowledgement reject(long deliveryId, String reason) {
        int length = Math.min(reason.length(), ShareLimits.MAX_REASON_LENGTH);
        if (length > 0 && Character.isHighSurrogate(reason.charAt(length - 1))) {
            length--;
        }
        return new DeliveryAcknowledgement(
                deliveryId,
                Acknowledgement.Type.REJECT,
                Acknowledgement.DEFAULT_DELAY,
                reason.substring(0, length));
    }

    boolean isRenewal() {
        return type == Acknowledgement.Type.RENEW;
    }
}
