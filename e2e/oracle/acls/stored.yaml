# Sent after the two brokers have swapped their volumes: each reads what the other stored for the other files.

- {name: stored ACLs, api: DescribeAcls, shows: ["CN=a,O=b:c", "User:everything"], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: stored quotas, api: DescribeClientQuotas, shows: ["CN=a b,O=ä/*", "12.5", 127.0.0.9], body: {components: []}}
- {name: stored credentials, api: DescribeUserScramCredentials, shows: [ann, "16384"], body: {users: null}}
- {name: a stored SCRAM-SHA-256 credential, api: DescribeAcls, user: ann, mechanism: SCRAM-SHA-256, shows: ["User:everything"], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: a stored SCRAM-SHA-512 credential, api: DescribeAcls, user: ann, mechanism: SCRAM-SHA-512, shows: ["User:everything"], body: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}}
- {name: a stored ACL allows, api: Metadata, user: everything, shows: [partitionIndex], body: {topics: [{name: orders}]}}
- {name: a stored ACL denies, api: Metadata, user: deny-host, shows: ['"errorCode":29'], body: {topics: [{name: orders}]}}
