// When something changes, the page fetches itself and replaces its live parts. When the node falls silent, the page says so.
"use strict";

const maxSilence = 20000; // milliseconds; the node sends a sign of life every five seconds
const retryInterval = 2000;
const stale = document.getElementById("stale");

// renew gives an element the content of another. What was unfolded stays so, and the focus stays on its link or summary.
function renew(old, fresh) {
  for (const { id } of old.querySelectorAll("details[id][open]")) fresh.ownerDocument.getElementById(id)?.setAttribute("open", "");
  if (fresh.innerHTML === old.innerHTML) return;

  const key = (control) => [control.closest("[id]").id, control.tagName, control.getAttribute("href")].join();
  const focused = old.contains(document.activeElement) && key(document.activeElement);
  old.replaceChildren(...fresh.childNodes);
  [...old.querySelectorAll("a, button, summary")].find((control) => key(control) === focused)?.focus({ preventScroll: true });
}

async function refresh() {
  const answer = await fetch(location.href, { headers: { Accept: "text/html", "Live-Refresh": "1" } });
  if (answer.redirected) return location.replace(answer.url); // there is nothing left to decide, or the session has ended
  stale.hidden = true;
  if (!answer.ok) return;

  const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
  for (const old of document.querySelectorAll("[data-live]")) {
    const now = fresh.getElementById(old.id);
    if (now) renew(old, now);
  }
  if (!fresh.querySelector("form.decide")) document.querySelector("form.decide")?.remove();
  document.title = fresh.title;
}

let busy = false, again = false;
async function refreshInTurn() {
  again = true;
  if (busy) return;
  busy = true;
  while (again) {
    again = false;
    const began = performance.now();
    await refresh().catch(() => {}); // listen notices a node that has gone
    await new Promise((wake) => setTimeout(wake, 3 * (performance.now() - began))); // a long record must not keep the node busy
  }
  busy = false;
}

// A browser opens only six connections to one node, so a hidden tab gives up its stream, and catches up when it is shown.
function listen(since) {
  if (document.hidden) return document.addEventListener("visibilitychange", () => listen(""), { once: true });

  const events = new EventSource("/live?since=" + since);
  let silence, hasAnswered = false;
  const close = () => {
    clearTimeout(silence);
    events.close();
    document.removeEventListener("visibilitychange", hide);
  };
  const hide = () => {
    close();
    listen("");
  };
  const lose = (isSure) => {
    close();
    if (isSure) stale.hidden = false;
    setTimeout(listen, isSure ? retryInterval : retryInterval / 4, "");
  };
  const hear = () => {
    clearTimeout(silence);
    silence = setTimeout(lose, maxSilence, true);
  };

  hear();
  document.addEventListener("visibilitychange", hide);
  events.onerror = () => lose(!hasAnswered); // a download or a proxy may end the stream of a node that is well
  events.onmessage = ({ data }) => {
    hasAnswered = true;
    hear();
    if (data === "changed") refreshInTurn();
  };
}

// A message answers a form, so its address would fetch another page.
if (stale && !document.querySelector("main.alone")) listen(document.getElementById("nav").dataset.version);
