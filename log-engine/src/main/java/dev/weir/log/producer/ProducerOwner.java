// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.record.RecordBatchFormat;

import java.util.zip.CRC32C;

/// Identifies the user or client (the *owner*) whose memory limit a producer's state counts
/// against, and encodes this owner in producer ids. Immutable.
///
/// Followers and log recovery rebuild producer state from record batches, without knowing who sent
/// them. A producer id therefore contains a *tag*, a 17-bit hash of the owner:
///
/// - For an authenticated user, the tag is a hash of the name, from 2 to `2^16 - 1`.
/// - For a client without credentials, the tag is a 1 bit, followed by an 11-bit hash of the
///   address and a 5-bit hash of the client id.
///
/// An idempotent producer can keep its id and authenticate as another user. Followers would then
/// charge its state to the former user, so the node replaces the tag in the producer's batches with
/// the new user's tag. Idempotent ids that differ only in their tags therefore belong to one
/// producer.
///
/// Producer ids are built as follows, where `n` is the counter from which ids are allocated. The
/// ids are stored in logs, so neither the tags nor these formulas may change.
///
/// - Idempotent producer: `2^51 + tag * 2^34 + (n mod 2^34)`.
/// - Transactional producer: `id + 2^45 + tag * 2^28`, where `id` is the untagged id that the
///   coordinator allocated. Once `n` reaches `2^28`, the tag no longer fits and `id` is used as is.
///
/// All other ids, such as those assigned by earlier versions of Weir, have no tag.
public final class ProducerOwner {

    /// The tag of an id that contains none.
    static final int NO_TAG = 0;

    private static final int SYSTEM_TAG = 1;
    private static final int FIRST_USER_TAG = 2;
    private static final int FIRST_ADDRESS_TAG = 1 << 16;
    private static final int TAG_MASK = (1 << 17) - 1;
    private static final int CLIENT_ID_BITS = 5;

    private static final long FIRST_TRANSACTIONAL_ID =
            RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID;
    private static final long IDEMPOTENT_FLAG = 1L << 51;
    private static final int IDEMPOTENT_SHIFT = 34;
    private static final long TRANSACTIONAL_FLAG = 1L << 45;
    private static final int TRANSACTIONAL_SHIFT = 28;

    /// The writer of a batch whose client is not known. Its ids have no tag.
    public static final ProducerOwner UNKNOWN = new ProducerOwner(ResourceOwner.UNKNOWN);

    private final ResourceOwner owner;
    private final int tag;

    public ProducerOwner(ResourceOwner owner) {
        this.owner = owner;
        this.tag =
                switch (owner.kind()) {
                    case UNKNOWN -> NO_TAG;
                    case SYSTEM -> SYSTEM_TAG;
                    case USER ->
                            FIRST_USER_TAG + hash(owner.name(), FIRST_ADDRESS_TAG - FIRST_USER_TAG);
                    case ADDRESS ->
                            FIRST_ADDRESS_TAG
                                    + (hash(owner.name(), FIRST_ADDRESS_TAG >> CLIENT_ID_BITS)
                                            << CLIENT_ID_BITS)
                                    + hash(owner.clientId(), 1 << CLIENT_ID_BITS);
                };
    }

    private static int hash(String text, int bound) {
        var crc = new CRC32C();
        for (int i = 0; i < text.length(); i++) {
            crc.update(text.charAt(i) >> Byte.SIZE);
            crc.update(text.charAt(i));
        }
        // A CRC is linear, so similar names would collide in groups without the multiplication.
        return (int) (((crc.getValue() * 0x9E3779B97F4A7C15L) >>> Integer.SIZE) % bound);
    }

    /// Returns the id of an idempotent producer of this owner.
    ///
    /// @param number a number that the controller has assigned to no other producer
    public long idempotentId(long number) {
        if (tag == NO_TAG) {
            return number;
        }
        long lowBits = number & ((1L << IDEMPOTENT_SHIFT) - 1);
        return IDEMPOTENT_FLAG + ((long) tag << IDEMPOTENT_SHIFT) + lowBits;
    }

    /// Returns the producer id of a transactional id of this owner. It has no tag if the
    /// coordinator has assigned so many ids that the tag would not fit.
    ///
    /// @param untaggedId the next id of the coordinator's partition
    public long transactionalId(long untaggedId) {
        long number = untaggedId & (2 * TRANSACTIONAL_FLAG - 1);
        return tag == NO_TAG || number >= (1L << TRANSACTIONAL_SHIFT)
                ? untaggedId
                : untaggedId + TRANSACTIONAL_FLAG + ((long) tag << TRANSACTIONAL_SHIFT);
    }

    /// Returns whether the id has this owner's tag.
    public boolean owns(long producerId) {
        return tagOf(producerId) == tag;
    }

    /// Returns whether a batch of this owner that is not transactional may be stored with this id.
    ///
    /// Followers would charge another user's id to that user. A client without credentials keeps
    /// its id when its address changes.
    public boolean mayWriteWith(long producerId) {
        int idTag = tagOf(producerId);
        return idTag == NO_TAG
                || idTag == tag
                || tag == SYSTEM_TAG
                || (idTag >= FIRST_ADDRESS_TAG && tag >= FIRST_ADDRESS_TAG);
    }

    /// Returns the id of the same idempotent producer with this owner's tag, or -1 if the id is not
    /// that of a tagged idempotent producer.
    public long retag(long producerId) {
        return isTaggedIdempotent(producerId) && tag != NO_TAG ? idempotentId(producerId) : -1;
    }

    /// Returns the part of an id that identifies the producer. Idempotent ids that differ only in
    /// their tags belong to one producer, whose user has changed.
    public static long keyOf(long producerId) {
        return isTaggedIdempotent(producerId)
                ? producerId & ~((long) TAG_MASK << IDEMPOTENT_SHIFT)
                : producerId;
    }

    private static boolean isTaggedIdempotent(long producerId) {
        return producerId >= IDEMPOTENT_FLAG && producerId < FIRST_TRANSACTIONAL_ID;
    }

    /// Returns an owner that stands for this one's tag, and so equals [#accountOf] for its ids.
    public ResourceOwner account() {
        return placeholder(tag);
    }

    /// Returns an owner that stands for the tag in a producer id.
    public static ResourceOwner accountOf(long producerId) {
        return placeholder(tagOf(producerId));
    }

    /// Returns the user or client itself.
    public ResourceOwner owner() {
        return owner;
    }

    int tag() {
        return tag;
    }

    /// Returns the tag in a producer id, or [#NO_TAG].
    static int tagOf(long producerId) {
        if (producerId < IDEMPOTENT_FLAG || producerId >= 2 * FIRST_TRANSACTIONAL_ID) {
            return NO_TAG;
        }
        if (producerId < FIRST_TRANSACTIONAL_ID) {
            return (int) (producerId >> IDEMPOTENT_SHIFT) & TAG_MASK;
        }
        return (producerId & TRANSACTIONAL_FLAG) == 0
                ? NO_TAG
                : (int) (producerId >> TRANSACTIONAL_SHIFT) & TAG_MASK;
    }

    /// Returns a small number for the counter that an id comes from: 0 or 1 for an idempotent or a
    /// transactional id without a tag, 2 for a tagged idempotent id, and otherwise 3 plus the
    /// coordinator's partition.
    static int seriesOf(long producerId) {
        boolean isIdempotent = producerId < FIRST_TRANSACTIONAL_ID;
        if (tagOf(producerId) == NO_TAG) {
            return isIdempotent ? 0 : 1;
        }
        return isIdempotent
                ? 2
                : 3 + (int) ((producerId - FIRST_TRANSACTIONAL_ID) / (2 * TRANSACTIONAL_FLAG));
    }

    /// Returns the position of an id in its [series][#seriesOf], which does not depend on its tag.
    static long numberOf(long producerId) {
        if (tagOf(producerId) == NO_TAG) {
            return producerId;
        }
        int bits = producerId < FIRST_TRANSACTIONAL_ID ? IDEMPOTENT_SHIFT : TRANSACTIONAL_SHIFT;
        return producerId & ((1L << bits) - 1);
    }

    /// Returns the part of a tag that identifies the user or the address.
    static int withoutClientId(int tag) {
        return tag < FIRST_ADDRESS_TAG ? tag : (tag >> CLIENT_ID_BITS) << CLIENT_ID_BITS;
    }

    /// Returns an owner that stands for a tag, with names such as `#4711`.
    static ResourceOwner placeholder(int tag) {
        if (tag >= FIRST_ADDRESS_TAG) {
            return ResourceOwner.address("#" + withoutClientId(tag), "#" + tag);
        }
        return switch (tag) {
            case NO_TAG -> ResourceOwner.UNKNOWN;
            case SYSTEM_TAG -> ResourceOwner.SYSTEM;
            default -> ResourceOwner.user("#" + tag);
        };
    }

    /// Returns the tag of a [#placeholder] for a user, an address or a client id.
    static int tagOfPlaceholder(ResourceOwner placeholder) {
        var text = placeholder.clientId().isEmpty() ? placeholder.name() : placeholder.clientId();
        return Integer.parseInt(text.substring(1));
    }
}
