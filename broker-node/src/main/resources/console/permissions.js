// Disables the actions that the user may not take. The node decides which these are, so the console has no ACL rules.
// An action is a value of the API's UserAction without its prefix, such as "DELETE_TOPIC".
import { createContext, html, useContext } from "./preact.js";
import { isSubjectToAcls, useCall } from "./api.js";

// A change of ACLs causes a refresh at once. Polling is for windows that have no event stream.
const POLL_INTERVAL_MS = 30000;

const PageDenials = createContext({});

const useDenials = resources => useCall("SecurityService/ListDeniedActions", resources, POLL_INTERVAL_MS);

// If the check has failed, nothing counts as denied, because the node still authorizes the action itself.
const findDenial = ({ data, isOld }, action) =>
  isOld ? undefined : data?.denied?.find(each => each.action === "USER_ACTION_" + action)?.message;

// Loads the permissions for all ActionButtons of a page. `topic` and `group` name the page's subject, if it has one.
export function PagePermissions({ topic, group, children }) {
  return html`<${PageDenials.Provider} value=${useDenials({ topic, group })}>${children}</>`;
}

// A button that is disabled if the user may not take `action` on the page's subject, or if there is another `problem`.
// Its tooltip then gives the cause, and so does a notice when it is pressed.
export function ActionButton({ action, problem, children, ...rest }) {
  const denials = useContext(PageDenials);
  const isPending = denials.isOld && isSubjectToAcls();
  const cause = findDenial(denials, action) || problem || (isPending ? "Checking your permissions…" : "");
  return html`<button ...${rest} disabled=${!!cause} title=${cause}>
    ${children}
  </button>`;
}

// Returns why the user may not take `action` on { topic, group }, or undefined. It is for a Dialog in which the user
// chooses the resource.
export const useDenial = (action, resources) => findDenial(useDenials(resources), action);
