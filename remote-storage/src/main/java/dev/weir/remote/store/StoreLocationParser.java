// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// Implements [StoreLocation#parse].
final class StoreLocationParser {

    private static final Pattern BUCKET = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{2,254}");
    private static final Pattern REGION = Pattern.compile("[A-Za-z0-9-]{0,32}");
    private static final Pattern KMS_KEY = Pattern.compile("[A-Za-z0-9:/._-]{0,2048}");
    private static final Pattern HOST_BUCKET = Pattern.compile("[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]");
    private static final Pattern IP_ADDRESS = Pattern.compile("[0-9.]+|\\[.*");

    /// The characters that all servers and proxies leave unchanged. Half of S3's 1,024 bytes for a
    /// key remain for the names below the prefix.
    private static final Pattern PREFIX = Pattern.compile("[A-Za-z0-9._=/-]{1,512}");

    private static final int MAX_PORT = 65_535;
    private static final String URL_FORM =
            "the URL must be s3://BUCKET/PREFIX or file:///DIRECTORY";
    private static final String ENDPOINT_FORM =
            "the endpoint must be https://HOST[:PORT] or http://HOST[:PORT]";

    private StoreLocationParser() {}

    static StoreLocation parse(String url, String endpoint, String region, S3Options options) {
        var server = endpoint.isEmpty() ? Optional.<URI>empty() : Optional.of(endpoint(endpoint));
        require(REGION.matcher(region).matches(), "the region must be a name such as eu-west-1");
        var uri = uri(url, URL_FORM);
        if (uri.getScheme().equals("file") && uri.getRawAuthority() == null) {
            return new StoreLocation.Directory(Path.of(uri));
        }
        require(uri.getScheme().equals("s3") && uri.getRawAuthority() != null, URL_FORM);
        require(
                BUCKET.matcher(uri.getRawAuthority()).matches(),
                "the URL must start with a bucket name of 3 to 255 letters, digits, '.', '_' or"
                        + " '-'. Give the address of a server as the endpoint");
        var prefix = uri.getRawPath().replaceAll("^/|/$", "");
        require(
                prefix.isEmpty() || (PREFIX.matcher(prefix).matches() && StoreKeys.isValid(prefix)),
                "the URL's prefix must have at most 512 letters, digits, '.', '_', '=', '-' or"
                        + " single slashes, and no name '.' or '..'");
        checkEncryption(options);
        checkAddressingStyle(options.addressingStyle(), uri.getRawAuthority(), server);
        return new StoreLocation.S3(
                uri.getRawAuthority(),
                prefix,
                server,
                Optional.of(region).filter(name -> !name.isEmpty()),
                options);
    }

    private static void checkEncryption(S3Options options) {
        require(
                List.of("", "AES256", "aws:kms", "aws:kms:dsse").contains(options.sse()),
                "the server-side encryption must be AES256, aws:kms or aws:kms:dsse");
        require(
                KMS_KEY.matcher(options.kmsKeyId()).matches(),
                "the KMS key must be the id, alias or ARN of a key");
        require(
                options.kmsKeyId().isEmpty() || !options.sse().equals("AES256"),
                "a KMS key needs the server-side encryption aws:kms or aws:kms:dsse, not AES256");
    }

    /// The SDK would silently use the path style if the bucket cannot be part of the host name.
    private static void checkAddressingStyle(String style, String bucket, Optional<URI> endpoint) {
        require(
                List.of("", S3Options.PATH, S3Options.VIRTUAL).contains(style),
                "the addressing style must be path or virtual");
        if (style.equals(S3Options.VIRTUAL)) {
            require(
                    endpoint.filter(uri -> IP_ADDRESS.matcher(uri.getHost()).matches()).isEmpty(),
                    "the addressing style virtual needs an endpoint with a host name, not an IP"
                            + " address");
            var isPlain = endpoint.filter(uri -> uri.getScheme().equals("http")).isPresent();
            require(
                    HOST_BUCKET.matcher(bucket).matches() && (isPlain || !bucket.contains(".")),
                    "the addressing style virtual needs a bucket name of at most 63 lower-case"
                            + " letters, digits or '-'");
        }
    }

    private static URI endpoint(String text) {
        var uri =
                uri(
                        text.endsWith("/") ? text.substring(0, text.length() - 1) : text,
                        ENDPOINT_FORM);
        require(
                List.of("https", "http").contains(uri.getScheme())
                        && uri.getHost() != null
                        && uri.getPort() <= MAX_PORT
                        && uri.getRawPath().isEmpty(),
                ENDPOINT_FORM);
        return uri;
    }

    private static URI uri(String text, String form) {
        URI uri;
        try {
            uri = new URI(text);
        } catch (URISyntaxException _) {
            // The exception quotes the text.
            throw new IllegalArgumentException(form);
        }
        require(uri.isAbsolute() && !uri.isOpaque(), form);
        // A secret key can contain a slash, which moves the '@' out of the authority.
        var hasUser = uri.getRawAuthority() != null && text.contains("@");
        require(
                !hasUser && uri.getRawQuery() == null && uri.getRawFragment() == null,
                form
                        + ", without credentials or parameters. Provide credentials in"
                        + " AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or through an IAM role");
        return uri;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
