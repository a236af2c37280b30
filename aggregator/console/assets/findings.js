// The live triage queue with its keys and its panel, and the wait for a running hunt or backup.
{
  const CHANGES = ["created", "updated", "escalated", "reopened", "resolved"].map((kind) => `finding.${kind}`);
  const REFRESH_MS = 2000;
  const RECONNECT_MS = 10000;
  const ROW_KEY = "wardmesh-queue-row";

  /** A page as the server renders it now, or null if that fails. */
  const fetchPage = async (url = location.href, isBackground = true) => {
    try {
      const response = await fetch(url, { redirect: "error", headers: isBackground ? { "x-wardmesh-background": "1" } : {} });
      return response.ok ? new DOMParser().parseFromString(await response.text(), "text/html") : null;
    } catch {
      return null;
    }
  };

  /** @param {HTMLElement} queue */
  const follow = (queue) => {
    const status = document.querySelector("[data-live-status]");
    const pause = document.querySelector("[data-live-pause]");
    /** @type {EventSource | undefined} */
    let stream;
    let stale = false;
    let paused = false;
    // Rows must not move under a selection.
    const held = () => paused || queue.querySelector("[data-select]:checked, .menu[open]") !== null;

    const report = () => {
      let [tone, text] = ["good", "Live"];
      if (stream?.readyState !== EventSource.OPEN) [tone, text] = ["neutral", "Not live"];
      else if (stale) [tone, text] = ["medium", "Changes waiting"];
      else if (paused) [tone, text] = ["neutral", "Paused"];
      if (!status || status.textContent === text) return;
      status.className = `signal ${tone}`;
      status.textContent = text;
    };

    // Browsers allow few connections to a host, so a hidden tab gives up its stream.
    const connect = () => {
      stream?.close();
      if (document.hidden) return;
      stream = new EventSource(queue.dataset.stream ?? "");
      stream.onopen = stream.onerror = report;
      for (const type of [...CHANGES, "gap"]) stream.addEventListener(type, () => (stale = true));
    };

    const replaceRows = async () => {
      const page = await fetchPage();
      const fresh = page?.getElementById("queue");
      if (!fresh || held()) return false;
      const focused = document.activeElement?.closest("tr")?.querySelector("a")?.id;
      for (const parts of queue.querySelectorAll(".parts[open]")) {
        page?.getElementById(parts.parentElement?.querySelector("a")?.id ?? "")?.parentElement?.querySelector(".parts")?.setAttribute("open", "");
      }
      queue.replaceChildren(...fresh.childNodes);
      queue.dataset.stream = fresh.dataset.stream;
      document.querySelector(".freshness")?.replaceWith(page?.querySelector(".freshness") ?? "");
      if (focused) document.getElementById(focused)?.focus({ preventScroll: true });
      return true;
    };

    const refresh = async () => {
      if (stale && !held()) {
        stale = false;
        if (!(await replaceRows())) stale = true;
      }
      report();
      setTimeout(refresh, REFRESH_MS);
    };

    pause?.addEventListener("click", () => {
      paused = !paused;
      pause.textContent = paused ? "Resume" : "Pause";
      report();
    });
    document.addEventListener("visibilitychange", connect);
    // EventSource does not retry after an error status, as during an election.
    setInterval(() => stream?.readyState === EventSource.CLOSED && connect(), RECONNECT_MS);
    connect();
    void refresh();
  };

  /** @param {HTMLElement} queue */
  const bindKeys = (queue) => {
    const rows = () => [...queue.querySelectorAll("tbody tr:not(.group)")];
    const position = sessionStorage.getItem(ROW_KEY);
    sessionStorage.removeItem(ROW_KEY);
    if (position) (rows()[Number(position)] ?? rows().at(-1))?.querySelector("a")?.focus();

    queue.addEventListener("keydown", (event) => {
      const row = event.target instanceof Element && event.target.closest("tr:not(.group)");
      if (!row || event.ctrlKey || event.metaKey || event.altKey || event.repeat) return;
      const suppress = row.querySelector("a")?.dataset.suppress;
      if (event.key === "s" && suppress) location.assign(suppress);
      if (event.key !== "a" && event.key !== "r") return;
      const selected = () => queue.querySelector("[data-select]:checked");
      if (!selected() && row.closest("tbody")) row.querySelector("input")?.click();
      const button = queue.querySelector(`button[value=${event.key === "a" ? "ack" : "resolved"}]`);
      if (!selected() || !(button instanceof HTMLButtonElement)) return;
      sessionStorage.setItem(ROW_KEY, String(Math.max(rows().indexOf(row), 0)));
      button.click();
    });
  };

  /** Opens findings beside the list without a page load. @param {HTMLElement} queue */
  const bindPanel = (queue) => {
    const panel = document.getElementById("panel");
    let latest = "";
    document.addEventListener("click", async (event) => {
      const link = event.target instanceof Element && event.target.closest("a[data-open]");
      if (!panel || !(link instanceof HTMLAnchorElement) || event.ctrlKey || event.metaKey || event.shiftKey) return;
      event.preventDefault();
      latest = link.href;
      const fresh = (await fetchPage(link.href, false))?.getElementById("panel");
      if (latest !== link.href) return;
      if (!fresh) return location.assign(link.href);
      history.pushState(null, "", link.href);
      panel.replaceChildren(...fresh.childNodes);
      panel.scrollTop = 0;
      const opened = queue.querySelector("a[data-open][aria-current]");
      opened?.removeAttribute("aria-current");
      if (queue.contains(link)) link.ariaCurrent = "true";
      else if (opened instanceof HTMLElement) opened.focus();
      // A narrow screen shows the panel in place of the list.
      if (!queue.offsetParent) panel.focus();
    });
    addEventListener("popstate", () => location.hash || location.reload());
  };

  const awaitResult = async () => {
    const page = await fetchPage();
    if (page && !page.querySelector("[data-reload]")) location.reload();
    else setTimeout(awaitResult, REFRESH_MS);
  };

  document.addEventListener("DOMContentLoaded", () => {
    if (document.querySelector("[data-reload]")) setTimeout(awaitResult, REFRESH_MS);
    const queue = document.getElementById("queue");
    if (!queue) return;
    follow(queue);
    bindKeys(queue);
    bindPanel(queue);
  });
}
