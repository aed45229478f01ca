// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

/// The optional settings of a bucket. An empty value selects the default. [StoreLocation#parse]
/// checks the values.
///
/// @param addressingStyle [#PATH] or [#VIRTUAL]. The default is the `addressing_style` of the AWS
///   profile, or else `virtual` for Amazon S3 and `path` for any other endpoint.
/// @param sse the server-side encryption that each write requests: `AES256`, `aws:kms` or
///   `aws:kms:dsse`. By default, the bucket's own setting applies.
/// @param kmsKeyId the id, alias or ARN of a KMS key. It makes `aws:kms` the default of `sse`.
public record S3Options(String addressingStyle, String sse, String kmsKeyId) {

    /// The addressing style with the bucket in the URL's path.
    public static final String PATH = "path";

    /// The addressing style with the bucket in the host name.
    public static final String VIRTUAL = "virtual";

    public static final S3Options DEFAULT = new S3Options("", "", "");

    /// Returns the encryption that writes request, or an empty string for none.
    public String encryption() {
        return sse.isEmpty() && !kmsKeyId.isEmpty() ? "aws:kms" : sse;
    }
}
