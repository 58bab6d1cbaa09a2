-- Flink SQL: the number of edits of each user, kept current in a compacted topic.
CREATE TABLE changes (`type` STRING, `user` STRING, meta ROW<`domain` STRING>) WITH (
  'connector' = 'kafka',
  'topic' = 'wiki.changes',
  'properties.bootstrap.servers' = '127.0.0.1:9092',
  'properties.group.id' = 'wiki-sql',
  'properties.isolation.level' = 'read_committed',
  'scan.startup.mode' = 'earliest-offset',
  'format' = 'json',
  'json.ignore-parse-errors' = 'true'
);

CREATE TABLE edits_by_user (`user` STRING, edits STRING, PRIMARY KEY (`user`) NOT ENFORCED) WITH (
  'connector' = 'upsert-kafka',
  'topic' = 'wiki.edits-by-user',
  'properties.bootstrap.servers' = '127.0.0.1:9092',
  'key.format' = 'raw',
  'value.format' = 'raw',
  'value.fields-include' = 'EXCEPT_KEY'
);

INSERT INTO edits_by_user
SELECT `user`, CAST(COUNT(*) AS STRING) FROM changes
WHERE `type` = 'edit' AND `user` IS NOT NULL AND meta.`domain` IS DISTINCT FROM 'canary'
GROUP BY `user`;
