// The server draws the page. This script waits for each next version, patches the document with it, and sends the buttons' orders.
"use strict";

const minInterval = 80; // milliseconds between two versions
const retryInterval = 1000;
const gone = "The testnet does not answer, so this page is out of date. To resume it, repeat the command `testnet up`, and open the " +
  "new address that it prints.";

const problem = document.getElementById("problem");
const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));
let pending = new AbortController();

// patch makes a node equal to another. It keeps the elements that it can, and with them the focus, the scroll position and a click
// in progress. An element with another id is replaced, which restarts its animation.
function patch(node, model) {
  if (node.nodeName !== model.nodeName || node.id !== model.id) return node.replaceWith(model);
  if (node.nodeType !== Node.ELEMENT_NODE) {
    if (node.data !== model.data) node.data = model.data;
    return;
  }

  for (const name of node.getAttributeNames()) if (!model.hasAttribute(name)) node.removeAttribute(name);
  for (const { name, value } of model.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);

  const children = [...node.childNodes], models = [...model.childNodes];
  models.forEach((child, i) => (children[i] ? patch(children[i], child) : node.append(child)));
  children.slice(models.length).forEach((child) => child.remove());
}

async function follow() {
  for (let since = document.getElementById("page").dataset.version; ; ) {
    // A browser opens only six connections to one server, so a hidden tab must not keep one waiting.
    while (document.hidden) await new Promise((wake) => document.addEventListener("visibilitychange", wake, { once: true }));
    pending = new AbortController();
    const { signal } = pending;
    try {
      const answer = await fetch(`${location.search || "?"}&since=${since}`, { signal });
      if (!answer.ok) throw new Error(answer.statusText);
      const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
      const page = fresh.getElementById("page");
      since = page.dataset.version;
      document.title = fresh.title;
      patch(document.getElementById("page"), page);
      if (problem.textContent === gone) problem.textContent = "";
      await sleep(minInterval);
    } catch {
      if (!signal.aborted) {
        problem.textContent = gone;
        await sleep(retryInterval);
      }
    }
    if (signal.aborted) since = ""; // the selection has changed, so any version is news
  }
}

function select(query) {
  history.replaceState(null, "", query);
  pending.abort();
}

async function order(button) {
  const phase = "aimed" in button.dataset ? document.getElementById("aim").value : "";
  problem.textContent = "";
  const answer = await fetch(button.dataset.order + (phase && `?before=${phase}`), { method: "POST" }).catch(() => null);
  if (!answer?.ok) problem.textContent = answer ? await answer.text() : gone;
}

document.addEventListener("click", (event) => {
  const control = event.target.closest("button, a[href^='?']");
  if (!control || control.ariaDisabled === "true") return;
  event.preventDefault();
  if (event.detail > 1 && control.dataset.order?.endsWith("/heal")) return; // the first click is still at work
  if (control.dataset.order) order(control);
  else select(control.dataset.select ?? control.getAttribute("href"));
});
document.addEventListener("visibilitychange", () => pending.abort());

follow();
