// Suggestions under the search box and under the filter of a list, as ARIA comboboxes.
{
  const PAUSE_MS = 150;

  const FOCUS_KEY = "wardmesh-filter-bar";

  /** @typedef {{label: string, note: string, pick: (excludes: boolean) => void}} Entry */

  /** @param {string} url */
  const read = (url) => fetch(url).then((answer) => answer.json()).catch(() => []);

  /**
   * @param {HTMLInputElement} box
   * @param {(text: string) => Promise<Entry[]>} find
   */
  const bind = (box, find) => {
    const list = Object.assign(document.createElement("div"), { id: `${box.id}-suggestions`, className: "suggestions", role: "listbox", ariaLabel: "Suggestions", hidden: true });
    box.after(list);
    Object.assign(box, { role: "combobox", ariaAutoComplete: "list", ariaExpanded: "false" });
    box.setAttribute("aria-controls", list.id);
    let [timer, chosen] = [0, -1];

    /** @param {number} index */
    const choose = (index) => {
      chosen = index;
      for (const [at, option] of [...list.children].entries()) option.ariaSelected = String(at === index);
      box.setAttribute("aria-activedescendant", list.children[index]?.id ?? "");
      list.children[index]?.scrollIntoView({ block: "nearest" });
    };

    /** @param {Entry[]} entries */
    const show = (entries) => {
      list.replaceChildren(...entries.map(({ label, note, pick }, index) => {
        const option = Object.assign(document.createElement("a"), { id: `${list.id}-${index}`, role: "option" });
        option.addEventListener("click", (event) => pick(event.shiftKey));
        option.append(Object.assign(document.createElement("small"), { textContent: note }), label);
        return option;
      }));
      list.hidden = entries.length === 0;
      box.ariaExpanded = String(!list.hidden);
      choose(-1);
    };

    const suggest = async () => {
      const text = box.value;
      const entries = await find(text);
      if (text === box.value && document.activeElement === box) show(entries);
    };

    box.addEventListener("input", () => {
      choose(-1);
      clearTimeout(timer);
      timer = setTimeout(suggest, PAUSE_MS);
    });
    box.addEventListener("click", suggest);
    box.addEventListener("keydown", (event) => {
      const option = list.children[chosen];
      if (event.key === "ArrowDown" && list.hidden) void suggest();
      else if (event.key === "ArrowDown") choose(Math.min(chosen + 1, list.children.length - 1));
      else if (event.key === "ArrowUp") choose(Math.max(chosen - 1, -1));
      else if (event.key === "Escape" && !list.hidden) show([]);
      else if (event.key === "Enter" && option) option.dispatchEvent(new MouseEvent("click", { shiftKey: event.shiftKey }));
      else return;
      event.preventDefault();
    });
    // The box keeps the focus, so that a click reaches its option.
    list.addEventListener("mousedown", (event) => event.preventDefault());
    box.addEventListener("blur", () => show([]));
  };

  /** @param {string} text */
  const findPages = async (text) => {
    const query = new URLSearchParams({ suggest: "1", q: text.trim(), site: new URLSearchParams(location.search).get("site") ?? "" });
    /** @type {{kind: string, label: string, note: string, href: string}[]} */
    const found = text.trim().length < 2 ? [] : await read(`/console/search?${query}`);
    return found.map(({ kind, label, note, href }) => ({ label, note: note || kind, pick: () => location.assign(href) }));
  };

  /** Completes the last term. A whole term is applied at once. @param {HTMLInputElement} box */
  const findTerms = async (box) => {
    const last = box.value.match(/(?:"(?:\\.|[^"\\])*"?|[^\s"])+/g)?.at(-1) ?? "";
    const typed = box.value.endsWith(last) ? last : "";
    const before = box.value.slice(0, box.value.length - typed.length);
    /** @type {{text: string, label: string, words: string, count: number | null}[]} */
    const found = await read(`${box.dataset.suggestions}&${new URLSearchParams({ add: before, typed })}`);
    return found.map(({ text, label, words, count }) => ({
      label: `${label} ${words}`,
      note: count?.toLocaleString("en") ?? text,
      /** @param {boolean} excludes */
      pick: (excludes) => {
        box.value = before + (excludes ? text.replace(/^-?/, "-") : text);
        if (words) box.form?.requestSubmit();
        else box.dispatchEvent(new Event("input"));
      },
    }));
  };

  /** @param {HTMLInputElement} box */
  const bindFilter = (box) => {
    bind(box, () => findTerms(box));
    if (sessionStorage.getItem(FOCUS_KEY) && matchMedia("(pointer: fine)").matches) box.focus({ preventScroll: true });
    sessionStorage.removeItem(FOCUS_KEY);
    box.form?.addEventListener("submit", () => sessionStorage.setItem(FOCUS_KEY, "1"));
    box.addEventListener("keydown", (event) => {
      if (event.key === "Escape" && !event.defaultPrevented) box.blur();
      const chip = box.parentElement?.previousElementSibling;
      if (event.key === "Backspace" && !event.repeat && !box.value && chip instanceof HTMLAnchorElement) chip.click();
    });
  };

  document.addEventListener("DOMContentLoaded", () => {
    const search = document.getElementById("search");
    if (search instanceof HTMLInputElement) bind(search, findPages);
    const filter = document.getElementById("filter");
    if (filter instanceof HTMLInputElement) bindFilter(filter);
  });
}
