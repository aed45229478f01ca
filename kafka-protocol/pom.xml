<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>dev.weir</groupId>
    <artifactId>weir</artifactId>
    <version>0.1.0-SNAPSHOT</version>
  </parent>

  <artifactId>kafka-protocol</artifactId>

  <description>Encodes and decodes Kafka's requests and responses, without I/O or dependencies on other Weir modules.</description>

  <dependencies>
    <dependency>
      <!-- Only Kafka's generated message classes and their dependencies, about a fifth of the library, go into this
           module's jar. -->
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-clients</artifactId>
      <scope>provided</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-buffer</artifactId>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-api</artifactId>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <execution>
            <id>message-classes</id>
            <phase>process-resources</phase>
            <goals>
              <goal>unpack</goal>
            </goals>
            <configuration>
              <artifactItems>
                <artifactItem>
                  <groupId>org.apache.kafka</groupId>
                  <artifactId>kafka-clients</artifactId>
                </artifactItem>
              </artifactItems>
              <outputDirectory>${project.build.outputDirectory}</outputDirectory>
              <!-- MessageClassesTest loads and uses them without the rest. -->
              <includes>LICENSE,NOTICE,org/apache/kafka/common/message/*.class,org/apache/kafka/common/protocol/*.class,org/apache/kafka/common/protocol/types/*.class,org/apache/kafka/common/errors/*.class,org/apache/kafka/common/*Exception.class,org/apache/kafka/common/Uuid.class,org/apache/kafka/common/InvalidRecordException.class,org/apache/kafka/common/compress/Compression*.class,org/apache/kafka/common/network/Send.class,org/apache/kafka/common/record/internal/AbstractRecords*.class,org/apache/kafka/common/record/internal/BaseRecords.class,org/apache/kafka/common/record/internal/DefaultRecordsSend.class,org/apache/kafka/common/record/internal/LogInputStream.class,org/apache/kafka/common/record/internal/MemoryRecords.class,org/apache/kafka/common/record/internal/RecordBatch.class,org/apache/kafka/common/record/internal/RecordBatchIterator.class,org/apache/kafka/common/record/internal/Records.class,org/apache/kafka/common/record/internal/RecordsSend.class,org/apache/kafka/common/record/internal/TransferableRecords.class,org/apache/kafka/common/utils/AbstractIterator*.class,org/apache/kafka/common/utils/ByteUtils.class,org/apache/kafka/common/utils/Bytes*.class,org/apache/kafka/common/utils/internals/BytesUtils*.class,org/apache/kafka/common/utils/ImplicitLinkedHash*.class</includes>
              <excludes>org/apache/kafka/common/message/*JsonConverter*.class,org/apache/kafka/common/message/ApiMessageType*.class,org/apache/kafka/common/protocol/ApiKeys*.class,org/apache/kafka/common/protocol/ProtoUtils.class,org/apache/kafka/common/protocol/Protocol.class,org/apache/kafka/common/message/AddRaftVoter*.class,org/apache/kafka/common/message/RemoveRaftVoter*.class,org/apache/kafka/common/message/UpdateRaftVoter*.class,org/apache/kafka/common/message/Vote*.class,org/apache/kafka/common/message/BeginQuorumEpoch*.class,org/apache/kafka/common/message/EndQuorumEpoch*.class,org/apache/kafka/common/message/FetchSnapshot*.class,org/apache/kafka/common/message/AlterPartitionRequest*.class,org/apache/kafka/common/message/AlterPartitionResponse*.class,org/apache/kafka/common/message/Envelope*.class,org/apache/kafka/common/message/BrokerRegistration*.class,org/apache/kafka/common/message/BrokerHeartbeat*.class,org/apache/kafka/common/message/AllocateProducerIds*.class,org/apache/kafka/common/message/AssignReplicasToDirs*.class,org/apache/kafka/common/message/ControllerRegistration*.class,org/apache/kafka/common/message/WriteTxnMarkers*.class,org/apache/kafka/common/message/*ShareGroupState*.class,org/apache/kafka/common/message/*Telemetry*.class,org/apache/kafka/common/message/*DelegationToken*.class,org/apache/kafka/common/message/Snapshot*Record*.class,org/apache/kafka/common/message/LeaderChangeMessage*.class,org/apache/kafka/common/message/KRaftVersionRecord*.class</excludes>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
