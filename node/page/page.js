// When something changes the page fetches itself, and what is live in it is replaced; never what has the focus.
"use strict";

async function refresh() {
  const answer = await fetch(location.href, { headers: { Accept: "text/html", "Live-Refresh": "1" } });
  if (!answer.ok || answer.redirected) return;
  const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
  for (const old of document.querySelectorAll("[data-live]")) {
    const now = fresh.getElementById(old.id);
    if (now && now.innerHTML !== old.innerHTML && !old.contains(document.activeElement)) old.replaceChildren(...now.childNodes);
  }
  document.title = fresh.title;
}

if (document.getElementById("nav")) {
  let busy = false, again = false;
  new EventSource("/live?since=" + document.getElementById("nav").dataset.version).onmessage = async () => {
    if (busy) return void (again = true);
    busy = true;
    do {
      again = false;
      await refresh().catch(() => {}); // the node restarts; the next event tells
    } while (again);
    busy = false;
  };
}
