# Valid and invalid requests of a super user to the ACL, quota and SCRAM APIs of new brokers, in order. The codes are in
# broker/security/src/acl/codes.rs, and the fields are those of `Request` in e2e/src/harness/broker/answers.rs.

# ---- CreateAcls
- {name: no ACLs at first, api: DescribeAcls, versions: [1, 2, 3], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- name: subnets
  api: CreateAcls
  body:
    creations:
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "10.0.0.0/8", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "10.1.2.3/16", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "010.0.0.0/08", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "0.0.0.0/0", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "2001:db8::/32", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "[::1]/128", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "10.0.0.0/33", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "10.0.0/8", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "10.0.0.0/", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "10.0.0.0/8 ", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "::/129", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "::ffff:10.0.0.0/104", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: nets, resourcePatternType: 3, principal: "User:net", host: "", operation: 3, permissionType: 2}
- name: ACLs are created twice
  api: CreateAcls
  versions: [1, 2, 3]
  body:
    creations:
      - {resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 4, permissionType: 3}
      - {resourceType: 2, resourceName: sh, resourcePatternType: 4, principal: "User:ann", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: shop-eu, resourcePatternType: 4, principal: "User:ann", host: "*", operation: 3, permissionType: 2}
      - {resourceType: 2, resourceName: "*", resourcePatternType: 3, principal: "User:*", host: 127.0.0.9, operation: 8, permissionType: 3}
      - {resourceType: 3, resourceName: shop, resourcePatternType: 3, principal: "User:bob", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 4, resourceName: kafka-cluster, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 7, permissionType: 3}
      - {resourceType: 5, resourceName: shop, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 15, permissionType: 3}
      - {resourceType: 6, resourceName: shop, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 8, permissionType: 3}
      - {resourceType: 7, resourceName: "User:bob", resourcePatternType: 3, principal: "User:ann", host: "*", operation: 13, permissionType: 3}
      - {resourceType: 2, resourceName: "ä b", resourcePatternType: 3, principal: "Group:CN=a,O=b:c", host: "::1", operation: 3, permissionType: 3}
- {name: all ACLs, api: DescribeAcls, versions: [1, 3], shows: ["CN=a,O=b:c"], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: an ACL with an empty resource name, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: "", resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with another cluster name, api: CreateAcls, body: {creations: [{resourceType: 4, resourceName: other, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with a wildcard cluster, api: CreateAcls, body: {creations: [{resourceType: 4, resourceName: "*", resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with a principal without a type, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: ann, host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with an empty principal, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with an empty principal name, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with an empty principal type, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: ":ann", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with an empty host, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "", operation: 3, permissionType: 3}]}}
- {name: an ACL with a host name, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: localhost, operation: 3, permissionType: 3}]}}
- {name: an ACL with a prefixed wildcard, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: "*", resourcePatternType: 4, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with an operation of another resource type, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 9, permissionType: 3}]}}
- {name: an ACL with resource type Any, api: CreateAcls, differs: Kafka returns UNKNOWN_SERVER_ERROR, body: {creations: [{resourceType: 1, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with resource type Unknown, api: CreateAcls, differs: Kafka closes the connection, body: {creations: [{resourceType: 0, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with resource type 77, api: CreateAcls, body: {creations: [{resourceType: 77, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with pattern type Any, api: CreateAcls, differs: Kafka returns UNKNOWN_SERVER_ERROR, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 1, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with pattern type Match, api: CreateAcls, differs: Kafka returns UNKNOWN_SERVER_ERROR, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 2, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with pattern type 77, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 77, principal: "User:odd", host: "*", operation: 3, permissionType: 3}]}}
- {name: an ACL with operation Any, api: CreateAcls, differs: Kafka returns UNKNOWN_SERVER_ERROR, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 1, permissionType: 3}]}}
- {name: an ACL with operation Unknown, api: CreateAcls, differs: Kafka closes the connection, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 0, permissionType: 3}]}}
- {name: an ACL with operation 77, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 77, permissionType: 3}]}}
- {name: an ACL with permission Any, api: CreateAcls, differs: Kafka returns UNKNOWN_SERVER_ERROR, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 1}]}}
- {name: an ACL with permission 77, api: CreateAcls, body: {creations: [{resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: "User:odd", host: "*", operation: 3, permissionType: 77}]}}
- name: a valid ACL beside invalid ones
  api: CreateAcls
  body:
    creations:
      - {resourceType: 2, resourceName: "", resourcePatternType: 3, principal: "User:ann", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: beside, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: shop, resourcePatternType: 3, principal: ann, host: "*", operation: 3, permissionType: 3}
- {name: no ACL is created, api: CreateAcls, body: {creations: []}}
- {name: the controller creates an ACL, api: CreateAcls, listener: controller, body: {creations: [{resourceType: 2, resourceName: direct, resourcePatternType: 3, principal: "User:ann", host: "*", operation: 3, permissionType: 3}]}}
- {name: the ACLs that were accepted, api: DescribeAcls, shows: [direct], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: the ACLs that were accepted on the controller, api: DescribeAcls, listener: controller, shows: [direct], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}

# ---- DescribeAcls and DeleteAcls
- {name: ACLs by resource type, api: DescribeAcls, body: {resourceTypeFilter: 3, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by name, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: shop, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by literal name, api: DescribeAcls, body: {resourceTypeFilter: 2, resourceNameFilter: shop, patternTypeFilter: 3, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by prefix, api: DescribeAcls, body: {resourceTypeFilter: 2, resourceNameFilter: sh, patternTypeFilter: 4, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by pattern type, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 4, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by matching name, api: DescribeAcls, body: {resourceTypeFilter: 2, resourceNameFilter: shop-eu1, patternTypeFilter: 2, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by Match without a name, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 2, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by wildcard name, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: "*", patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by empty name, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: "", patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by principal, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: "User:bob", hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by wildcard principal, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: "User:*", hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by invalid principal, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: bob, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by host, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: 127.0.0.9, operation: 1, permissionType: 1}}
- {name: ACLs by wildcard host, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: "*", operation: 1, permissionType: 1}}
- {name: ACLs by operation, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 4, permissionType: 1}}
- {name: ACLs by operation All, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 2, permissionType: 1}}
- {name: ACLs by permission, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 2}}
- {name: ACLs by resource type 77, api: DescribeAcls, differs: Kafka returns an empty list, body: {resourceTypeFilter: 77, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by resource type Unknown, api: DescribeAcls, differs: Kafka closes the connection, body: {resourceTypeFilter: 0, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by pattern type 77, api: DescribeAcls, differs: Kafka returns an empty list, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 77, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: ACLs by operation 77, api: DescribeAcls, differs: Kafka returns an empty list, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 77, permissionType: 1}}
- {name: ACLs by permission 77, api: DescribeAcls, differs: Kafka returns an empty list, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 77}}
- {name: an ACL is deleted twice, api: DeleteAcls, versions: [1, 2, 3], body: {filters: [{resourceTypeFilter: 2, resourceNameFilter: shop, patternTypeFilter: 3, principalFilter: "User:ann", hostFilter: "*", operation: 4, permissionType: 3}]}}
- name: filters overlap
  api: DeleteAcls
  body:
    filters:
      - {resourceTypeFilter: 2, resourceNameFilter: shop-eu1, patternTypeFilter: 2, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}
      - {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 4, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}
      - {resourceTypeFilter: 1, resourceNameFilter: unknown, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}
- {name: a deletion by resource type 77, api: DeleteAcls, body: {filters: [{resourceTypeFilter: 77, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}, {resourceTypeFilter: 1, resourceNameFilter: unknown, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}]}}
- {name: a deletion by pattern type Unknown, api: DeleteAcls, differs: Kafka closes the connection, body: {filters: [{resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 0, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}, {resourceTypeFilter: 1, resourceNameFilter: unknown, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}]}}
- {name: a deletion by operation 77, api: DeleteAcls, body: {filters: [{resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 77, permissionType: 1}, {resourceTypeFilter: 1, resourceNameFilter: unknown, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}]}}
- {name: a deletion by permission Unknown, api: DeleteAcls, differs: Kafka closes the connection, body: {filters: [{resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 0}, {resourceTypeFilter: 1, resourceNameFilter: unknown, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}]}}
- {name: no filters, api: DeleteAcls, body: {filters: []}}
- {name: the controller deletes an ACL, api: DeleteAcls, listener: controller, body: {filters: [{resourceTypeFilter: 1, resourceNameFilter: direct, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}]}}
- {name: the ACLs that are left, api: DescribeAcls, body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}

# ---- quotas
- {name: no quotas at first, api: DescribeClientQuotas, versions: [0, 1], body: {components: []}}
- name: quotas are set
  api: AlterClientQuotas
  versions: [0, 1]
  body:
    entries:
      - {entity: [{entityType: user, entityName: ann}], ops: [{key: producer_byte_rate, value: 1000}, {key: consumer_byte_rate, value: 2000}, {key: request_percentage, value: 12.5}, {key: controller_mutation_rate, value: 0.5}]}
      - {entity: [{entityType: user, entityName: null}], ops: [{key: producer_byte_rate, value: 1000000000}]}
      - {entity: [{entityType: client-id, entityName: app}], ops: [{key: producer_byte_rate, value: 3000}]}
      - {entity: [{entityType: client-id, entityName: null}], ops: [{key: consumer_byte_rate, value: 1000000000}]}
      - {entity: [{entityType: user, entityName: ann}, {entityType: client-id, entityName: app}], ops: [{key: producer_byte_rate, value: 4000}]}
      - {entity: [{entityType: client-id, entityName: null}, {entityType: user, entityName: ann}], ops: [{key: producer_byte_rate, value: 5000}]}
      - {entity: [{entityType: user, entityName: null}, {entityType: client-id, entityName: app}], ops: [{key: producer_byte_rate, value: 6000}]}
      - {entity: [{entityType: user, entityName: "CN=a b,O=ä/*"}], ops: [{key: producer_byte_rate, value: 7000}]}
      - {entity: [{entityType: ip, entityName: 127.0.0.9}], ops: [{key: connection_creation_rate, value: 10}]}
      - {entity: [{entityType: ip, entityName: null}], ops: [{key: connection_creation_rate, value: 100000}]}
- {name: all quotas, api: DescribeClientQuotas, versions: [0, 1], shows: [connection_creation_rate], body: {components: []}}
- {name: a quota with no entity, api: AlterClientQuotas, body: {entries: [{entity: [], ops: [{key: producer_byte_rate, value: 1}]}]}}
- {name: a quota with an unknown entity type, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: group, entityName: a}], ops: [{key: producer_byte_rate, value: 1}]}]}}
- {name: a quota with an empty user, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: ""}], ops: [{key: producer_byte_rate, value: 1}]}]}}
- {name: a quota with an empty client ID, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: client-id, entityName: ""}], ops: [{key: producer_byte_rate, value: 1}]}]}}
- {name: a quota with an entity type twice, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}, {entityType: user, entityName: b}], ops: [{key: producer_byte_rate, value: 1}]}]}}
- {name: a quota with an IP address and a user, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}, {entityType: ip, entityName: 127.0.0.9}], ops: [{key: connection_creation_rate, value: 1}]}]}}
- {name: a quota with an invalid IP address, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: ip, entityName: "[nope"}], ops: [{key: connection_creation_rate, value: 1}]}]}}
- {name: a quota with an IPv6 address, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: ip, entityName: "::9"}], ops: [{key: connection_creation_rate, value: 1}]}]}}
- {name: a quota with an unknown key, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: nope, value: 1}]}]}}
- {name: a quota with a key of IP addresses for a user, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: connection_creation_rate, value: 1}]}]}}
- {name: a quota with a key of users for an IP address, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: ip, entityName: 127.0.0.8}], ops: [{key: producer_byte_rate, value: 1}]}]}}
- {name: a quota with zero, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: producer_byte_rate, value: 0}]}]}}
- {name: a quota with a negative value, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: request_percentage, value: -1}]}]}}
- {name: a quota with a fraction of a byte, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: producer_byte_rate, value: 1.5}]}]}}
- {name: a quota with too many bytes, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: producer_byte_rate, value: 1.0e+19}]}]}}
- {name: a quota with a fraction of a connection, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: ip, entityName: 127.0.0.8}], ops: [{key: connection_creation_rate, value: 1.5}]}]}}
- {name: a quota with too many connections, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: ip, entityName: 127.0.0.8}], ops: [{key: connection_creation_rate, value: 3000000000}]}]}}
- {name: a quota with a key twice, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: producer_byte_rate, value: 1}, {key: producer_byte_rate, value: 2}]}]}}
- {name: a quota with a valid and an invalid key, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: half}], ops: [{key: producer_byte_rate, value: 1}, {key: nope, value: 2}]}]}}
- {name: a quota with no changes, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: []}]}}
- {name: a quota with the removal of an absent key, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: absent}], ops: [{key: producer_byte_rate, remove: true}]}]}}
- {name: a quota with the removal of an unknown key, api: AlterClientQuotas, body: {entries: [{entity: [{entityType: user, entityName: odd}], ops: [{key: nope, remove: true}]}]}}
- name: an entity twice
  api: AlterClientQuotas
  body:
    entries:
      - {entity: [{entityType: user, entityName: twice}], ops: [{key: producer_byte_rate, value: 1}]}
      - {entity: [{entityType: user, entityName: twice}], ops: [{key: consumer_byte_rate, value: 2}]}
- {name: a quota is only validated, api: AlterClientQuotas, body: {validateOnly: true, entries: [{entity: [{entityType: user, entityName: validated}], ops: [{key: producer_byte_rate, value: 1}]}, {entity: [{entityType: user, entityName: odd}], ops: [{key: producer_byte_rate, value: 0}]}]}}
- {name: no quota is changed, api: AlterClientQuotas, body: {entries: []}}
- {name: the controller changes quotas, api: AlterClientQuotas, listener: controller, body: {entries: [{entity: [{entityType: user, entityName: ann}], ops: [{key: consumer_byte_rate, remove: true}, {key: producer_byte_rate, value: 1001}]}, {entity: [{entityType: client-id, entityName: app}], ops: [{key: producer_byte_rate, remove: true}]}]}}
- {name: the quotas that were accepted, api: DescribeClientQuotas, shows: ["1001"], body: {components: []}}
- {name: quotas of a user, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 0, match: ann}]}}
- {name: quotas of a user alone, api: DescribeClientQuotas, body: {strict: true, components: [{entityType: user, matchType: 0, match: ann}]}}
- {name: quotas of the default user, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 1, match: null}]}}
- {name: quotas of the default user alone, api: DescribeClientQuotas, body: {strict: true, components: [{entityType: user, matchType: 1, match: null}]}}
- {name: quotas of any user, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 2, match: null}]}}
- {name: quotas of any user alone, api: DescribeClientQuotas, body: {strict: true, components: [{entityType: user, matchType: 2, match: null}]}}
- {name: quotas of any client ID, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: client-id, matchType: 2, match: null}]}}
- {name: quotas of any client ID alone, api: DescribeClientQuotas, body: {strict: true, components: [{entityType: client-id, matchType: 2, match: null}]}}
- {name: quotas of a user and the default client ID, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 0, match: ann}, {entityType: client-id, matchType: 1, match: null}]}}
- {name: quotas of a user and the default client ID alone, api: DescribeClientQuotas, body: {strict: true, components: [{entityType: user, matchType: 0, match: ann}, {entityType: client-id, matchType: 1, match: null}]}}
- {name: quotas of any IP address, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: ip, matchType: 2, match: null}]}}
- {name: quotas of any IP address alone, api: DescribeClientQuotas, body: {strict: true, components: [{entityType: ip, matchType: 2, match: null}]}}
- {name: quotas of no components, api: DescribeClientQuotas, body: {strict: false, components: []}}
- {name: quotas of no components alone, api: DescribeClientQuotas, body: {strict: true, components: []}}
- {name: quotas of an unknown type, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: group, matchType: 2, match: null}]}}
- {name: quotas of an empty type, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: "", matchType: 2, match: null}]}}
- {name: quotas of a type twice, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 0, match: a}, {entityType: user, matchType: 0, match: b}]}}
- {name: quotas of an IP address and a user, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: ip, matchType: 2, match: null}, {entityType: user, matchType: 2, match: null}]}}
- {name: quotas of an exact match without a name, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 0, match: null}]}}
- {name: quotas of a default with a name, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 1, match: ann}]}}
- {name: quotas of any with a name, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 2, match: ann}]}}
- {name: quotas of match type 7, api: DescribeClientQuotas, body: {strict: false, components: [{entityType: user, matchType: 7, match: null}]}}

# ---- SCRAM credentials; the salted passwords are those of "secret"
- {name: no credentials at first, api: DescribeUserScramCredentials, body: {users: null}}
- name: credentials are created
  api: AlterUserScramCredentials
  body:
    upsertions:
      - {name: ann, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: &sha256 "YJpitbaHumWSsSpVLHn+O/GeThRaFnt5W3rKteifoPY="}
      - {name: bob, mechanism: 2, iterations: 4096, salt: {text: salt}, saltedPassword: &sha512 "AcokH6XSQ8VNAUzLvHN0odzCBd/ypn7X08X9r4MZEdqAh2DYWgxhMQc3sZ5BB2aQOyAjiOu8xzf1ngmVZI0E8A=="}
      - {name: "a=b,c", mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}
      - {name: gone, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}
      - {name: most, mechanism: 1, iterations: 16384, salt: {text: salt}, saltedPassword: *sha256}
- {name: the controller adds a mechanism, api: AlterUserScramCredentials, listener: controller, body: {upsertions: [{name: ann, mechanism: 2, iterations: 4096, salt: {text: salt}, saltedPassword: *sha512}]}}
- {name: a credential with an empty name, api: AlterUserScramCredentials, body: {upsertions: [{name: "", mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: a credential with mechanism 0, api: AlterUserScramCredentials, body: {upsertions: [{name: odd, mechanism: 0, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: a credential with mechanism 7, api: AlterUserScramCredentials, body: {upsertions: [{name: odd, mechanism: 7, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: a credential with too few iterations, api: AlterUserScramCredentials, body: {upsertions: [{name: odd, mechanism: 1, iterations: 4095, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: a credential with too many iterations, api: AlterUserScramCredentials, body: {upsertions: [{name: odd, mechanism: 1, iterations: 16385, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: a credential with negative iterations, api: AlterUserScramCredentials, body: {upsertions: [{name: odd, mechanism: 1, iterations: -1, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: a credential with an empty salt, api: AlterUserScramCredentials, body: {upsertions: [{name: saltless, mechanism: 1, iterations: 4096, salt: "", saltedPassword: *sha256}]}}
- {name: a credential with a short salted password, api: AlterUserScramCredentials, body: {upsertions: [{name: short, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: {text: x}}]}}
- {name: a credential with a user twice, api: AlterUserScramCredentials, body: {upsertions: [{name: twice, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}, {name: twice, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: a credential with two mechanisms of a user, api: AlterUserScramCredentials, body: {upsertions: [{name: both, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}, {name: both, mechanism: 2, iterations: 4096, salt: {text: salt}, saltedPassword: *sha512}]}}
- {name: a credential with another user that is invalid, api: AlterUserScramCredentials, body: {upsertions: [{name: beside, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}, {name: odd, mechanism: 1, iterations: 1, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: the deletion of a credential, api: AlterUserScramCredentials, body: {deletions: [{name: gone, mechanism: 1}]}}
- {name: the deletion of an unknown user, api: AlterUserScramCredentials, body: {deletions: [{name: unknown, mechanism: 1}]}}
- {name: the deletion of an absent mechanism, api: AlterUserScramCredentials, body: {deletions: [{name: bob, mechanism: 1}]}}
- {name: the deletion of an empty name, api: AlterUserScramCredentials, body: {deletions: [{name: "", mechanism: 1}]}}
- {name: the deletion of mechanism 7, api: AlterUserScramCredentials, body: {deletions: [{name: bob, mechanism: 7}]}}
- {name: the deletion of a credential twice, api: AlterUserScramCredentials, body: {deletions: [{name: most, mechanism: 1}, {name: most, mechanism: 1}]}}
- {name: a deletion and an upsertion of one user, api: AlterUserScramCredentials, body: {deletions: [{name: most, mechanism: 1}], upsertions: [{name: most, mechanism: 2, iterations: 4096, salt: {text: salt}, saltedPassword: *sha512}]}}
- {name: no credential is changed, api: AlterUserScramCredentials, body: {}}
- {name: the last credential, api: AlterUserScramCredentials, body: {upsertions: [{name: last, mechanism: 1, iterations: 4096, salt: {text: salt}, saltedPassword: *sha256}]}}
- {name: all credentials, api: DescribeUserScramCredentials, shows: [last], body: {users: null}}
- {name: the credentials of an empty list, api: DescribeUserScramCredentials, body: {users: []}}
- {name: the credentials of named users, api: DescribeUserScramCredentials, body: {users: [{name: ann}, {name: gone}, {name: ""}, {name: bob}, {name: bob}]}}
