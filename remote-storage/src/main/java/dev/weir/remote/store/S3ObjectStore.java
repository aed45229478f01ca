// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.store;

import org.jspecify.annotations.Nullable;

import software.amazon.awssdk.awscore.AwsRequestOverrideConfiguration;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CopyObjectRequest;
import software.amazon.awssdk.services.s3.model.DeleteObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.PutObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;

/// Stores objects in an S3 bucket. It uses neither multipart uploads nor bulk deletion.
///
/// A proxy in front of the store can answer any request with `200 OK`. A response therefore counts
/// only if it has the fields of an S3 response. Otherwise, a node would remove local records that
/// were never stored, or take a bucket for empty.
///
/// A request makes up to three attempts, which together may take 20 s plus 1 s for each 256 KiB of
/// data.
///
/// Error messages are stripped of credentials. The AWS SDK never logs below `INFO`, because its
/// debug messages contain session tokens.
///
/// It has not been tested with Amazon S3. The manual's IAM policy and server-side encryption were
/// tried only on MinIO, and SSO profiles and the lookup of an EC2 instance's region only with
/// mocks.
final class S3ObjectStore implements ObjectStore {

    private static final Duration BASE_TIMEOUT = Duration.ofSeconds(20);

    /// A transfer gets more time according to its size, as if it ran at this speed.
    private static final long MIN_BYTES_PER_SECOND = 256 << 10;

    /// The size from which the timeout is computed if the object's size is unknown.
    private static final long ASSUMED_OBJECT_BYTES = 64 << 20;

    private static final Pattern CONTENT_RANGE =
            Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18}|\\*)");

    private final StoreLocation.S3 location;
    private final String root;
    private final @Nullable String encryption;
    private final @Nullable String kmsKeyId;
    private final Function<Long, Duration> timeoutForBytes;
    private final S3Credentials credentials;
    private final S3Route route;
    private final S3Errors errors;
    private final S3Client client;

    /// @param timeoutForBytes gives the time for a call, including the SDK's retries
    S3ObjectStore(StoreLocation.S3 location, Function<Long, Duration> timeoutForBytes) {
        this.location = location;
        this.timeoutForBytes = timeoutForBytes;
        root = location.prefix().isEmpty() ? "" : location.prefix() + "/";
        var options = location.options();
        encryption = options.encryption().isEmpty() ? null : options.encryption();
        kmsKeyId = options.kmsKeyId().isEmpty() ? null : options.kmsKeyId();
        credentials = new S3Credentials();
        try {
            route = S3Route.of(location);
            client = S3Clients.create(location, route, credentials);
        } catch (RuntimeException e) {
            credentials.close();
            throw S3Errors.ofConfiguration(location, credentials, e);
        }
        errors = new S3Errors(credentials, location, route);
    }

    static ObjectStore open(StoreLocation.S3 location) {
        return new S3ObjectStore(
                location, bytes -> BASE_TIMEOUT.plusSeconds(bytes / MIN_BYTES_PER_SECOND));
    }

    @Override
    public void put(String key, List<ByteBuffer> content) {
        write(key, content, true);
    }

    @Override
    public boolean putIfAbsent(String key, byte[] content) {
        return write(key, List.of(ByteBuffer.wrap(content)), false);
    }

    private boolean write(String key, List<ByteBuffer> content, boolean replaces) {
        try {
            var response = upload(key, content, replaces);
            requireField(response.eTag(), "an ETag", StoreOperation.PUT, key);
            requireEncryption(response.serverSideEncryptionAsString(), key);
            return true;
        } catch (RuntimeException e) {
            if (!replaces && hasStatus(e, 412)) {
                return false;
            }
            var isLarge = BufferStream.sizeBytes(content) >= S3Clients.EXPECT_CONTINUE_BYTES;
            throw errors.translate(StoreOperation.PUT, url(key), isLarge ? withErrorCode(e) : e);
        }
    }

    private PutObjectResponse upload(String key, List<ByteBuffer> content, boolean replaces) {
        var sizeBytes = BufferStream.sizeBytes(content);
        var request =
                PutObjectRequest.builder()
                        .bucket(location.bucket())
                        .key(absolute(key))
                        .contentMD5(md5(content))
                        .ifNoneMatch(replaces ? null : "*")
                        .serverSideEncryption(encryption)
                        .ssekmsKeyId(kmsKeyId)
                        .overrideConfiguration(timeout(sizeBytes))
                        .build();
        var body =
                RequestBody.fromContentProvider(
                        () -> new BufferStream(content), sizeBytes, "application/octet-stream");
        return InterruptibleCall.run(() -> client.putObject(request, body));
    }

    /// The JDK discards the body of a response that rejects a large upload before it has started. A
    /// small upload usually gets the same response, with its code and message.
    private RuntimeException withErrorCode(RuntimeException failure) {
        if (failure instanceof S3Exception rejected
                && rejected.statusCode() < 500
                && S3Errors.code(rejected).isEmpty()) {
            var key = StoreProbe.newKey();
            try {
                var _ = upload(key, List.of(ByteBuffer.allocate(1)), true);
            } catch (RuntimeException e) {
                return hasStatus(e, rejected.statusCode()) ? e : failure;
            }
            try {
                delete(key);
            } catch (ObjectStoreException _) {
                // The caller needs the failure of its own request.
            }
        }
        return failure;
    }

    /// A store without this feature can ignore the header, and keep the object unencrypted.
    private void requireEncryption(@Nullable String confirmed, String key) {
        if (encryption != null && confirmed == null) {
            throw new ObjectStoreException.Unavailable(
                    StoreOperation.PUT,
                    url(key),
                    "the store did not confirm the server-side encryption "
                            + encryption
                            + ". Enable it in the store, or remove the setting");
        }
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        var request = getRequest(key, Math.min(maxBytes, ASSUMED_OBJECT_BYTES)).build();
        try {
            return download(
                    request,
                    (response, body) -> {
                        requireField(response.eTag(), "an ETag", StoreOperation.GET, key);
                        return readAll(key, response.contentLength(), body, maxBytes);
                    });
        } catch (RuntimeException e) {
            throw errors.translate(StoreOperation.GET, url(key), e);
        }
    }

    private byte[] readAll(String key, @Nullable Long lengthBytes, InputStream body, int maxBytes)
            throws IOException {
        if (lengthBytes == null) {
            var bytes = body.readNBytes(maxBytes);
            if (body.read() < 0) {
                return bytes;
            }
        } else if (lengthBytes <= maxBytes) {
            var bytes = new byte[lengthBytes.intValue()];
            BufferStream.fill(body, List.of(ByteBuffer.wrap(bytes)));
            return bytes;
        }
        throw ObjectStoreException.WrongSize.longerThan(url(key), maxBytes);
    }

    @Override
    public void getRange(String key, long position, List<ByteBuffer> targets) {
        var end = position + BufferStream.sizeBytes(targets);
        if (end == position) {
            return;
        }
        var request =
                getRequest(key, end - position)
                        .range("bytes=" + position + "-" + (end - 1))
                        .build();
        try {
            download(
                    request,
                    (response, body) -> {
                        checkRange(key, response, position, end);
                        BufferStream.fill(body, targets);
                        return response;
                    });
        } catch (RuntimeException e) {
            throw hasStatus(e, 416)
                    ? ObjectStoreException.WrongSize.shorterThan(url(key), end)
                    : errors.translate(StoreOperation.GET, url(key), e);
        }
    }

    private void checkRange(String key, GetObjectResponse response, long position, long end) {
        var range = CONTENT_RANGE.matcher(String.valueOf(response.contentRange()));
        long sentPosition = 0;
        Long objectBytes = response.contentLength();
        if (range.matches()) {
            sentPosition = Long.parseLong(range.group(1));
            objectBytes = range.group(3).equals("*") ? null : Long.valueOf(range.group(3));
        } else {
            // HTTP allows a server to send the whole object instead.
            requireField(response.eTag(), "an ETag", StoreOperation.GET, key);
        }
        if (objectBytes != null && objectBytes < end) {
            throw ObjectStoreException.WrongSize.shorterThan(url(key), end);
        }
        if (sentPosition != position) {
            throw new ObjectStoreException.Unavailable(
                    StoreOperation.GET,
                    url(key),
                    "the response does not start at byte "
                            + position
                            + ". Check that the store and its proxies support the Range header");
        }
    }

    private GetObjectRequest.Builder getRequest(String key, long sizeBytes) {
        return GetObjectRequest.builder()
                .bucket(location.bucket())
                .key(absolute(key))
                .overrideConfiguration(timeout(sizeBytes));
    }

    /// Reads the body inside the SDK's call, so that the timeout and the retries cover it.
    private <T> T download(
            GetObjectRequest request, ResponseTransformer<GetObjectResponse, T> reader) {
        ResponseTransformer<GetObjectResponse, T> retrying =
                (response, body) -> {
                    try {
                        return reader.transform(response, body);
                    } catch (IOException e) {
                        throw RetryableException.create("cannot read the response", e);
                    }
                };
        return client.getObject(request, retrying);
    }

    @Override
    public ObjectListing list(String prefix, Optional<String> continuation) {
        var response = listPage(prefix, null, continuation);
        var objects = new ArrayList<StoredObject>();
        for (var object : response.contents()) {
            var key = object.key().substring(root.length());
            // Consoles and some servers represent a directory as a key that ends with a slash.
            if (StoreKeys.isValid(key)) {
                objects.add(
                        new StoredObject(key, object.size(), object.lastModified().toEpochMilli()));
            }
        }
        return new ObjectListing(objects, continuation(response));
    }

    @Override
    public List<String> listDirectories(String prefix) {
        var names = new TreeSet<String>();
        var _ =
                ListingPages.visitWhile(
                        continuation -> listPage(prefix, "/", continuation),
                        S3ObjectStore::continuation,
                        page -> {
                            for (var common : page.commonPrefixes()) {
                                names.add(
                                        common.prefix()
                                                .substring(root.length() + prefix.length())
                                                .replace("/", ""));
                            }
                            return true;
                        });
        return names.stream().filter(StoreKeys::isValid).toList();
    }

    private ListObjectsV2Response listPage(
            String prefix, @Nullable String delimiter, Optional<String> continuation) {
        var absolute = root + StoreKeys.checkPrefix(prefix);
        var request =
                ListObjectsV2Request.builder()
                        .bucket(location.bucket())
                        .prefix(absolute)
                        .delimiter(delimiter)
                        .maxKeys(MAX_LISTED_OBJECTS)
                        .continuationToken(continuation.orElse(null))
                        .overrideConfiguration(timeout(0))
                        .build();
        try {
            var response = client.listObjectsV2(request);
            requireField(
                    response.isTruncated(), "the field IsTruncated", StoreOperation.LIST, prefix);
            if (response.isTruncated()) {
                var token = response.nextContinuationToken();
                var isNew =
                        !"".equals(token) && !Objects.equals(token, request.continuationToken());
                requireField(
                        isNew ? token : null,
                        "a new continuation token",
                        StoreOperation.LIST,
                        prefix);
            }
            // Callers delete what they list.
            if (!response.contents().stream()
                    .allMatch(object -> object.key().startsWith(absolute))) {
                throw new ObjectStoreException.Unavailable(
                        StoreOperation.LIST,
                        url(prefix),
                        "the response has keys outside the prefix. Check that no proxy removes the"
                                + " request's parameters");
            }
            return response;
        } catch (RuntimeException e) {
            throw errors.translate(StoreOperation.LIST, url(prefix), e);
        }
    }

    private static Optional<String> continuation(ListObjectsV2Response response) {
        return response.isTruncated()
                ? Optional.of(response.nextContinuationToken())
                : Optional.empty();
    }

    @Override
    public void delete(String key) {
        var request =
                DeleteObjectRequest.builder()
                        .bucket(location.bucket())
                        .key(absolute(key))
                        .overrideConfiguration(timeout(0))
                        .build();
        try {
            client.deleteObject(request);
        } catch (RuntimeException e) {
            // Unlike Amazon S3, some servers report a missing key.
            if (!isNoSuchKey(e)) {
                throw errors.translate(StoreOperation.DELETE, url(key), e);
            }
        }
    }

    @Override
    public void copy(ObjectStore source, String sourceKey, String targetKey) {
        if (!(source instanceof S3ObjectStore other)
                || !other.route.endpoint().equals(route.endpoint())) {
            ObjectStore.super.copy(source, sourceKey, targetKey);
            return;
        }
        var request =
                CopyObjectRequest.builder()
                        .sourceBucket(other.location.bucket())
                        .sourceKey(other.absolute(sourceKey))
                        .destinationBucket(location.bucket())
                        .destinationKey(absolute(targetKey))
                        .serverSideEncryption(encryption)
                        .ssekmsKeyId(kmsKeyId)
                        .overrideConfiguration(timeout(ASSUMED_OBJECT_BYTES))
                        .build();
        try {
            // Unlike an upload, a copy gets no confirmation of its encryption from MinIO.
            var result = client.copyObject(request).copyObjectResult();
            requireField(
                    result == null ? null : result.eTag(),
                    "an ETag",
                    StoreOperation.COPY,
                    targetKey);
        } catch (RuntimeException e) {
            if (!(e instanceof S3Exception rejected)
                    || (rejected.statusCode() >= 500 && !hasStatus(e, 501))) {
                throw errors.translate(StoreOperation.COPY, url(targetKey), e);
            }
            // Servers report a missing source in different ways, and some cannot copy between
            // buckets or regions. A read and a write either succeed or name the side that fails.
            ObjectStore.super.copy(source, sourceKey, targetKey);
        }
    }

    @Override
    public void close() {
        client.close();
        credentials.close();
    }

    private void requireField(
            @Nullable Object value, String field, StoreOperation operation, String key) {
        if (value == null) {
            throw new ObjectStoreException.Unavailable(
                    operation,
                    url(key),
                    "the response lacks "
                            + field
                            + ". Check that the endpoint is the S3 API of the store");
        }
    }

    private AwsRequestOverrideConfiguration timeout(long sizeBytes) {
        return AwsRequestOverrideConfiguration.builder()
                .apiCallTimeout(timeoutForBytes.apply(sizeBytes))
                .build();
    }

    private String absolute(String key) {
        return root + StoreKeys.checkKey(key);
    }

    private String url(String key) {
        return location.url() + "/" + key;
    }

    private static boolean hasStatus(RuntimeException failure, int status) {
        return failure instanceof S3Exception response && response.statusCode() == status;
    }

    private static boolean isNoSuchKey(RuntimeException failure) {
        return failure instanceof S3Exception response && S3Errors.isNoSuchKey(response);
    }

    private static String md5(List<ByteBuffer> content) {
        try {
            var digest = MessageDigest.getInstance("MD5");
            content.forEach(buffer -> digest.update(buffer.duplicate()));
            return Base64.getEncoder().encodeToString(digest.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no MD5, which uploads to S3 need", e);
        }
    }
}
