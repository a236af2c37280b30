// Suggestions under the search box, as an ARIA combobox.
{
  const PAUSE_MS = 150;

  /** @param {HTMLInputElement} box */
  const bind = (box) => {
    const list = Object.assign(document.createElement("div"), { id: "suggestions", className: "suggestions", role: "listbox", ariaLabel: "Suggestions", hidden: true });
    box.after(list);
    Object.assign(box, { role: "combobox", ariaAutoComplete: "list", ariaExpanded: "false" });
    box.setAttribute("aria-controls", list.id);
    let [timer, chosen] = [0, -1];

    /** @param {number} index */
    const choose = (index) => {
      chosen = index;
      for (const [at, option] of [...list.children].entries()) option.ariaSelected = String(at === index);
      box.setAttribute("aria-activedescendant", list.children[index]?.id ?? "");
    };

    /** @param {{kind: string, label: string, note: string, href: string}[]} entries */
    const show = (entries) => {
      list.replaceChildren(...entries.map(({ kind, label, note, href }, index) => {
        const option = Object.assign(document.createElement("a"), { id: `suggestion-${index}`, role: "option", href, tabIndex: -1 });
        option.append(Object.assign(document.createElement("small"), { textContent: note || kind }), label);
        return option;
      }));
      list.hidden = entries.length === 0;
      box.ariaExpanded = String(!list.hidden);
      choose(-1);
    };

    const suggest = async () => {
      const text = box.value.trim();
      const query = new URLSearchParams({ suggest: "1", q: text, site: new URLSearchParams(location.search).get("site") ?? "" });
      const entries = text.length < 2 ? [] : await fetch(`/console/search?${query}`).then((answer) => answer.json()).catch(() => []);
      if (text === box.value.trim() && document.activeElement === box) show(entries);
    };

    box.addEventListener("input", () => {
      choose(-1);
      clearTimeout(timer);
      timer = setTimeout(suggest, PAUSE_MS);
    });
    box.addEventListener("keydown", (event) => {
      const option = list.children[chosen];
      if (event.key === "ArrowDown") choose(Math.min(chosen + 1, list.children.length - 1));
      else if (event.key === "ArrowUp") choose(Math.max(chosen - 1, -1));
      else if (event.key === "Escape" && !list.hidden) show([]);
      else if (event.key === "Enter" && option instanceof HTMLElement) option.click();
      else return;
      event.preventDefault();
    });
    // The box keeps the focus, so that a click reaches its option.
    list.addEventListener("mousedown", (event) => event.preventDefault());
    box.addEventListener("blur", () => show([]));
  };

  document.addEventListener("DOMContentLoaded", () => {
    const box = document.getElementById("search");
    if (box instanceof HTMLInputElement) bind(box);
  });
}
