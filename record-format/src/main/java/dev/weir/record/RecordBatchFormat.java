// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Defines the byte layout of a record batch, which is identical to Kafka's record batch v2
/// (KIP-98).
///
/// All fields are big-endian. Positions and sizes are in bytes, from the start of the batch.
///
/// | at | size | field             | note                                                              |
/// |---:|-----:|-------------------|-------------------------------------------------------------------|
/// |  0 |    8 | `baseOffset`      | offset of the first record; assigned by the leader                |
/// |  8 |    4 | `batchLength`     | number of bytes that follow this field                            |
/// | 12 |    4 | `leaderEpoch`     | epoch in which the batch was appended; assigned by the leader     |
/// | 16 |    1 | `magic`           | 2                                                                 |
/// | 17 |    4 | `crc`             | CRC-32C of bytes 21 to the end                                    |
/// | 21 |    2 | `attributes`      | bits 0-2 codec, 3 log append time, 4 transactional, 5 control, 6 delete horizon |
/// | 23 |    4 | `lastOffsetDelta` | offset of the last record minus `baseOffset`                      |
/// | 27 |    8 | `baseTimestampMs` | timestamp of the first record, milliseconds since the Unix epoch  |
/// | 35 |    8 | `maxTimestampMs`  | largest timestamp in the batch                                    |
/// | 43 |    8 | `producerId`      | -1 if the producer has no ID                                      |
/// | 51 |    2 | `producerEpoch`   | -1 without a producer ID                                          |
/// | 53 |    4 | `baseSequence`    | sequence of the first record; -1 without a producer ID            |
/// | 57 |    4 | `recordCount`     | number of records; at least 1 in a produced batch                 |
/// | 61 |    … | records           | one block, compressed with the codec in `attributes`              |
///
/// The CRC does not cover `baseOffset` and `leaderEpoch`, so the leader can assign them without
/// reading the records again.
///
/// Each record has the following layout. All integers are zigzag varints (`varint` up to 5 bytes,
/// `varlong` up to 10).
///
/// | field            | type    | note                                               |
/// |------------------|---------|----------------------------------------------------|
/// | `length`         | varint  | number of bytes that follow this field             |
/// | `attributes`     | 1 byte  | unused                                             |
/// | `timestampDelta` | varlong | relative to `baseTimestampMs`                      |
/// | `offsetDelta`    | varint  | relative to `baseOffset`                           |
/// | `keyLength`      | varint  | -1 for a null key                                  |
/// | key              | bytes   |                                                    |
/// | `valueLength`    | varint  | -1 for a null value                                |
/// | value            | bytes   |                                                    |
/// | `headerCount`    | varint  |                                                    |
/// | headers          |         | key length, key (UTF-8), value length or -1, value |
public final class RecordBatchFormat {

    public static final int BASE_OFFSET_POSITION = 0;
    public static final int BATCH_LENGTH_POSITION = 8;
    public static final int LEADER_EPOCH_POSITION = 12;
    public static final int MAGIC_POSITION = 16;
    public static final int CRC_POSITION = 17;
    public static final int ATTRIBUTES_POSITION = 21;
    public static final int LAST_OFFSET_DELTA_POSITION = 23;
    public static final int BASE_TIMESTAMP_POSITION = 27;
    public static final int MAX_TIMESTAMP_POSITION = 35;
    public static final int PRODUCER_ID_POSITION = 43;
    public static final int PRODUCER_EPOCH_POSITION = 51;
    public static final int BASE_SEQUENCE_POSITION = 53;
    public static final int RECORD_COUNT_POSITION = 57;

    /// The size of the batch header, which precedes the first record.
    public static final int HEADER_BYTES = 61;

    /// The size of the `baseOffset` and `batchLength` fields, which `batchLength` does not include.
    public static final int LENGTH_PREFIX_BYTES = 12;

    /// The position of the first byte that the CRC covers.
    public static final int CRC_RANGE_START = 21;

    /// The only supported batch format version.
    public static final byte MAGIC = 2;

    public static final int COMPRESSION_MASK = 0x07;
    public static final int LOG_APPEND_TIME_MASK = 0x08;
    public static final int TRANSACTIONAL_MASK = 0x10;
    public static final int CONTROL_MASK = 0x20;

    public static final long NO_PRODUCER_ID = -1;
    public static final short NO_PRODUCER_EPOCH = -1;
    public static final int NO_SEQUENCE = -1;
    public static final int NO_LEADER_EPOCH = -1;
    public static final long NO_TIMESTAMP_MS = -1;

    /// The lowest producer ID that a leader accepts in a transactional batch.
    public static final long FIRST_TRANSACTIONAL_PRODUCER_ID = 1L << 52;

    private RecordBatchFormat() {}
}
