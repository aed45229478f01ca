// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.List;
import java.util.Set;

/// Defines the dynamic configuration keys of tiered storage. The topic keys are those of KIP-405
/// and KIP-950, except for [#UNCLEAN_LOCAL_RETENTION], and the rate limits those of KIP-956.
/// [ConfigKeys] includes them.
public final class TieringConfigKeys {

    /// The value of a local retention limit that stands for the topic's total limit.
    public static final long SAME_AS_TOTAL = -2;

    /// Whether a topic is tiered.
    public static final ConfigKey ENABLE =
            topicFlag(
                    "remote.storage.enable",
                    "Whether the topic's records are uploaded to `remote.storage.url`."
                        + " `retention.ms` and `retention.bytes` then apply to both tiers together."
                        + " Not available for compacted and internal topics.");

    /// Whether a tiered topic has stopped uploading.
    public static final ConfigKey COPY_DISABLE =
            topicFlag(
                    "remote.log.copy.disable",
                    "Whether a tiered topic stops uploading. Uploaded records remain readable until"
                        + " they expire. The local retention limits must then be -2 or equal to the"
                        + " total ones.");

    /// Whether tiering may be disabled.
    public static final ConfigKey DELETE_ON_DISABLE =
            topicFlag(
                    "remote.log.delete.on.disable",
                    "Must be `true` to turn `remote.storage.enable` off, which deletes the records"
                            + " that are only in the object store.");

    /// Whether local retention may remove records that the store is not known to have.
    public static final ConfigKey UNCLEAN_LOCAL_RETENTION =
            topicFlag(
                    "unclean.local.retention.enable",
                    "Whether local retention continues after 30 s if the leader cannot check the"
                        + " object store, or has found objects missing. This frees disk space"
                        + " during an outage, but loses the records whose objects were deleted. It"
                        + " has no effect while the leader reports a `REMOTE_LOG_CONFLICT`.");

    /// The time limit of the local tier.
    public static final ConfigKey LOCAL_RETENTION_MS = localRetention("ms");

    /// The size limit of the local tier, per partition.
    public static final ConfigKey LOCAL_RETENTION_BYTES = localRetention("bytes");

    /// The bucket and prefix.
    public static final ConfigKey URL =
            location(
                    "remote.storage.url",
                    "s3://[A-Za-z0-9._-]{1,255}(/[A-Za-z0-9._=/-]{0,512})?|file:/[^?#\\p{Cntrl}]*",
                    "s3://BUCKET/PREFIX or file:///DIRECTORY, without credentials",
                    "The location of tiered records. It cannot change while it holds objects of the"
                            + " cluster. A `file:` URL needs `remote.storage.file.enable` on every"
                            + " node.");

    /// The address of an S3-compatible store.
    public static final ConfigKey ENDPOINT =
            location(
                    "remote.storage.endpoint",
                    "https?://[A-Za-z0-9._:\\[\\]-]{1,300}(/[A-Za-z0-9._/-]{0,200})?",
                    "an HTTP or HTTPS URL without credentials",
                    "The address of an S3-compatible store. If it is not set, nodes use Amazon"
                            + " S3.");

    /// The bucket's region.
    public static final ConfigKey REGION =
            location(
                    "remote.storage.region",
                    "[A-Za-z0-9_-]{1,64}",
                    "the name of a region",
                    "The bucket's region. If it is not set, nodes take it from their AWS"
                            + " configuration or their EC2 instance.");

    /// Whether the bucket is in the path or in the host name of a request.
    public static final ConfigKey ADDRESSING_STYLE =
            location(
                    "remote.storage.addressing.style",
                    "path|virtual",
                    "path or virtual",
                    "Whether requests have the bucket in their path or in their host name. If it is"
                        + " not set, nodes use the style of their AWS profile, or else `virtual`"
                        + " for Amazon S3 and `path` for other stores.");

    /// The server-side encryption that each upload requests.
    public static final ConfigKey SSE =
            location(
                    "remote.storage.sse",
                    "AES256|aws:kms|aws:kms:dsse",
                    "AES256, aws:kms or aws:kms:dsse",
                    "The server-side encryption that nodes request for new objects. If it is not"
                            + " set, the bucket's default encryption applies.");

    /// The KMS key for new objects.
    public static final ConfigKey SSE_KMS_KEY_ID =
            location(
                    "remote.storage.sse.kms.key.id",
                    "[A-Za-z0-9:/._-]{1,1000}",
                    "the id, alias or ARN of a KMS key",
                    "The KMS key for new objects. It makes `aws:kms` the default of"
                            + " `remote.storage.sse`.");

    /// How long records wait for an upload.
    public static final ConfigKey UPLOAD_INTERVAL_MS =
            new ConfigKey(
                    "remote.log.upload.interval.ms",
                    new ConfigKey.Type.WholeNumber(1, Long.MAX_VALUE),
                    "ms",
                    "3600000",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "How long the records of a tiered partition wait for an upload if they do not"
                            + " fill an object. A lower value loses fewer records if all nodes are"
                            + " lost, and costs more requests.");

    /// How long objects are kept after their records were deleted or have expired.
    public static final ConfigKey DELETE_DELAY_MS =
            new ConfigKey(
                    "remote.log.delete.delay.ms",
                    new ConfigKey.Type.WholeNumber(-1, Long.MAX_VALUE),
                    "ms",
                    "86400000",
                    false,
                    Set.of(ConfigKey.Level.CLUSTER),
                    "How long objects stay in the bucket after their records have expired or were"
                        + " deleted, so that a mistake can be undone. With -1, the cluster deletes"
                        + " no objects. It then forgets those of deleted topics, including those"
                        + " that are already waiting, and you must delete them yourself. Only a"
                        + " super user can change it.");

    /// The upload limit of each node.
    public static final ConfigKey COPY_BYTES_PER_SECOND = rate("copy", "uploads records to");

    /// The download limit of each node.
    public static final ConfigKey FETCH_BYTES_PER_SECOND = rate("fetch", "downloads records from");

    static final List<ConfigKey> ALL =
            List.of(
                    ENABLE,
                    COPY_DISABLE,
                    DELETE_ON_DISABLE,
                    LOCAL_RETENTION_MS,
                    LOCAL_RETENTION_BYTES,
                    UNCLEAN_LOCAL_RETENTION,
                    URL,
                    ENDPOINT,
                    REGION,
                    ADDRESSING_STYLE,
                    SSE,
                    SSE_KMS_KEY_ID,
                    UPLOAD_INTERVAL_MS,
                    DELETE_DELAY_MS,
                    COPY_BYTES_PER_SECOND,
                    FETCH_BYTES_PER_SECOND);

    private TieringConfigKeys() {}

    /// Returns whether the key `name` determines where or how nodes send records.
    public static boolean isLocation(String name) {
        return name.equals(URL.name())
                || name.equals(ENDPOINT.name())
                || name.equals(REGION.name())
                || isBucketOption(name);
    }

    /// Returns whether the key `name` sets the addressing style or the encryption. Nodes that
    /// support only feature level 13 would ignore such a key.
    public static boolean isBucketOption(String name) {
        return name.equals(ADDRESSING_STYLE.name())
                || name.equals(SSE.name())
                || name.equals(SSE_KMS_KEY_ID.name());
    }

    /// Returns whether only a super user may change the key `name`. Such a key can send the records
    /// of all topics elsewhere, or prevent the restore of a deleted topic.
    public static boolean needsSuperUser(String name) {
        return isLocation(name) || name.equals(DELETE_DELAY_MS.name());
    }

    private static ConfigKey topicFlag(String name, String doc) {
        return new ConfigKey(
                name,
                new ConfigKey.Type.Choice(List.of("true", "false")),
                "",
                "false",
                false,
                Set.of(ConfigKey.Level.TOPIC),
                doc);
    }

    private static ConfigKey localRetention(String unit) {
        return new ConfigKey(
                "local.retention." + unit,
                new ConfigKey.Type.WholeNumber(SAME_AS_TOTAL, Long.MAX_VALUE),
                unit,
                Long.toString(SAME_AS_TOTAL),
                false,
                Set.of(ConfigKey.Level.TOPIC),
                "Like `retention."
                        + unit
                        + "`, for the records of a tiered topic on the nodes' disks. It removes"
                        + " only uploaded records. -2 means the same as the total limit.");
    }

    private static ConfigKey location(String name, String pattern, String format, String doc) {
        return new ConfigKey(
                name,
                new ConfigKey.Type.Regex("|" + pattern, format),
                "",
                "",
                false,
                Set.of(ConfigKey.Level.CLUSTER),
                doc + " Only a super user can change it.");
    }

    private static ConfigKey rate(String operation, String action) {
        return new ConfigKey(
                "remote.log.manager." + operation + ".max.bytes.per.second",
                new ConfigKey.Type.WholeNumber(1, Long.MAX_VALUE),
                "bytes/s",
                Long.toString(Long.MAX_VALUE),
                false,
                Set.of(ConfigKey.Level.BROKER, ConfigKey.Level.CLUSTER),
                "The maximum rate at which a node " + action + " the object store.");
    }
}
