// Users and ACLs.

import { h } from "../lib/dom.js";
import { bytes, camel, number, UNKNOWN } from "../lib/format.js";
import { searchBox } from "../lib/forms.js";
import { pagedTable } from "../lib/tables.js";
import { badge, code, empty, heading, muted, notice, ownerBadge, ownerName, tabs } from "../lib/widgets.js";

/** @import { Content } from "../lib/dom.js" */
/** @import { Page } from "../lib/tables.js" */
/** @import { Parameters, View } from "../lib/view.js" */
/** @import { Owner } from "../lib/widgets.js" */
/** @typedef {{principal: string, mechanisms: string[], aclCount: number, quotas: Record<string, number>, owner: Owner | null}} User */
/** @typedef {Page<User> & {hasAuthorizer: boolean, hasQuotas: boolean, ownersFailure: string | null}} Users */
/**
 * @typedef {object} Acl
 * @property {string} principal
 * @property {string} resourceType
 * @property {string} resource
 * @property {boolean} isPrefix
 * @property {string} permission
 * @property {string} host
 * @property {string[]} operations
 * @property {Owner | null} owner
 */

/** @type {() => Content} */
const withoutAuthorizer = () => ["Every client may do everything. Set ", code("spec.authorization"), " of the KafkaCluster to use ACLs."];

/**
 * @param {View} view
 * @param {Users} users
 * @returns {Content}
 */
function userList(view, users) {
  if (users.count === 0 && view.query.q) return empty("No user matches", "Change the filter.");
  if (users.count === 0) return empty("No users", "Declare one with a KafkaUser. ", code("ottla example secure"), " shows how.");
  /** @type {(user: User) => Content} */
  const quotas = (user) => {
    const all = Object.entries(user.quotas).map(([key, value]) => h("div", {}, muted(key), " ", key.includes("byte") ? `${bytes(value)}/s` : value));
    return all.length > 0 ? all : users.hasQuotas ? muted("none") : UNKNOWN;
  };
  return [
    !users.hasAuthorizer && notice("warning", withoutAuthorizer()),
    users.ownersFailure && notice("warning", `Owners are not labelled: the console ${users.ownersFailure}`),
    pagedTable(
      view,
      [
        { title: "Principal", style: "name", cell: ({ principal }) => view.link(principal, ["access", "acls"], { principal }) },
        { title: "Owner", style: "name", cell: ({ owner }) => (owner ? [ownerBadge(owner), ownerName(owner)] : UNKNOWN) },
        { title: "Password", cell: (user) => user.mechanisms.join(", ") || muted("none") },
        { title: "ACLs", style: "number", cell: (user) => number(user.aclCount) },
        { title: "Quotas", cell: quotas },
      ],
      users,
      "user",
    ),
  ];
}

/**
 * @param {View} view
 * @param {Parameters} scope
 * @returns {Content}
 */
export function aclList(view, scope) {
  /** @type {(acl: Acl) => Content} */
  const resource = ({ resourceType, resource, isPrefix }) => {
    const page = !isPrefix && resource !== "*" && { TOPIC: "topics", GROUP: "groups" }[resourceType];
    return [muted(`${camel(resourceType)} `), page ? view.link(resource, [page, resource]) : resource, isPrefix && badge("plain", "Prefix")];
  };
  /** @type {(acls: Page<Acl> & {hasAuthorizer: boolean}) => Content} */
  const render = (acls) => {
    if (!acls.hasAuthorizer) return empty("This cluster has no authorizer", withoutAuthorizer());
    if (acls.count === 0) return empty("No ACL applies", "Grant rights in ", code("spec.authorization.acls"), " of a KafkaUser.");
    return pagedTable(
      view,
      [
        { title: "Principal", style: "name", cell: (acl) => [acl.principal, ownerBadge(acl.owner)] },
        { title: "Permission", cell: (acl) => badge(acl.permission === "ALLOW" ? "good" : "bad", camel(acl.permission)) },
        { title: "Operations", style: "name", cell: (acl) => acl.operations.map(camel).join(", ") },
        { title: "Resource", style: "name", cell: resource },
        { title: "Host", cell: (acl) => (acl.host === "*" ? muted("any") : acl.host) },
      ],
      acls,
      "rule",
    );
  };
  return view.live(() => view.call("acls", { ...view.query, ...scope }), render, 10000);
}

/**
 * @param {View} view
 * @returns {Content}
 */
export function accessPage(view) {
  const [showsAcls, { principal }] = [view.path[1] === "acls", view.query];
  const scope = showsAcls && principal && h("span", {}, "ACLs that apply to ", code(principal), " ", view.link("Show all", ["access", "acls"]));
  return [
    heading("Users and ACLs"),
    tabs("Users and ACLs", [[view.link("Users", ["access"]), !showsAcls], [view.link("ACLs", ["access", "acls"]), showsAcls]]),
    h("div", { class: "row" }, searchBox(view, showsAcls ? "Filter principals and resources" : "Filter users"), scope),
    showsAcls ? aclList(view, {}) : view.live(() => view.call("users", view.query), (/** @type {Users} */ users) => userList(view, users), 10000),
  ];
}
