// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

/// Thrown when a metadata record has a type or version that this build does not support.
///
/// Such a record is never skipped, because the node's metadata image would then differ from its
/// peers'. The feature level prevents this error in a cluster that is upgraded correctly.
public final class UnknownRecordException extends MetadataException {

    private static final long serialVersionUID = 1L;

    /// @param typeId the stable id of the record type that was read
    /// @param version the version of that type that was read
    public UnknownRecordException(int typeId, int version) {
        super(
                "metadata record type "
                        + typeId
                        + " version "
                        + version
                        + " is unknown to this build");
    }
}
