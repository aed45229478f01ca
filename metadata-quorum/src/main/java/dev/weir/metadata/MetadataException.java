// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

import dev.weir.common.ExpectedFailure;

/// The base class of exceptions for metadata that cannot be decoded and for environment failures
/// such as disk errors.
///
/// Expected outcomes are returned as results instead, and invariant violations throw
/// [IllegalStateException]. An invariant violation, or any subtype that concerns the log's content,
/// halts the node, because a diverging replica is worse than a missing one.
public abstract sealed class MetadataException extends RuntimeException implements ExpectedFailure
        permits UnknownRecordException,
                UnsupportedFeatureLevelException,
                MalformedMetadataException,
                QuorumException {

    /// @param message describes what was found, where, and what was expected
    protected MetadataException(String message) {
        super(message);
    }

    /// @param message describes what was found, where, and what was expected
    /// @param cause the underlying exception
    protected MetadataException(String message, Throwable cause) {
        super(message, cause);
    }
}
