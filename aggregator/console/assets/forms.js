// Row selection, filters, confirmations, and refilling a form that the server rejected.
{
  /** @param {HTMLFormElement} form */
  const countSelected = (form) => {
    const all = form.querySelector("[name=all]:checked")?.getAttribute("value");
    const count = all ?? form.querySelectorAll("[data-select]:checked").length;
    for (const output of form.querySelectorAll("[data-selected-count]")) {
      output.textContent = String(count);
    }
  };

  /**
   * Finds the form that was sent. Forms with the same action differ in their hidden fields.
   * @param {string} action
   * @param {URLSearchParams} sent
   */
  const findForm = (action, sent) => {
    /** @param {Element} element */
    const leadsThere = (element) =>
      (element.getAttribute("formaction") ?? element.getAttribute("action"))?.split("?")[0] === action;
    /** @param {HTMLFormElement} form */
    const differences = (form) =>
      [...form.querySelectorAll("input")].filter(
        ({ type, name, value }) => type === "hidden" && !sent.getAll(name).includes(value),
      ).length;
    return [...document.forms]
      .filter((form) => form.matches("[method=post]"))
      .filter((form) => [form, ...form.querySelectorAll("button")].some(leadsThere))
      .sort((one, other) => differences(one) - differences(other))[0];
  };

  /**
   * @param {HTMLFormElement} form
   * @param {URLSearchParams} sent
   */
  const refill = (form, sent) => {
    const remaining = new Map([...sent.keys()].map((name) => [name, sent.getAll(name)]));
    for (const control of form.elements) {
      const values = remaining.get(control.getAttribute("name") ?? "") ?? [];
      if (control.matches("button, [type=hidden], [type=file]")) continue;
      // A field that the visitor left as it was shows the current value, which someone else may have changed.
      if (sent.get(`was_${control.getAttribute("name")}`) === values[0]) continue;
      if (control instanceof HTMLInputElement && ["checkbox", "radio"].includes(control.type)) {
        control.checked = values.includes(control.value);
      } else if (control instanceof HTMLSelectElement && control.multiple) {
        for (const option of control.options) option.selected = values.includes(option.value);
      } else if ("value" in control) {
        control.value = values.shift() ?? control.value;
      }
    }
    for (const details of document.querySelectorAll("details")) {
      if (details.contains(form)) details.open = true;
    }
    countSelected(form);
  };

  document.addEventListener("DOMContentLoaded", () => {
    // A reload then neither repeats the notice nor sends the form again.
    const url = document.querySelector("main > [data-url]")?.getAttribute("data-url");
    if (url) history.replaceState(null, "", url);
    const rejected = document.querySelector("[data-rejected]")?.getAttribute("data-rejected");
    if (!rejected) return;
    /** @type {{action: string, fields: string[][]}} */
    const { action, fields } = JSON.parse(rejected);
    const sent = new URLSearchParams(fields);
    const form = findForm(action, sent);
    if (form) refill(form, sent);
  });

  document.addEventListener("change", ({ target }) => {
    if (!(target instanceof HTMLInputElement) || !target.form) return;
    if (target.matches("[data-select-all]")) {
      for (const box of target.closest("tbody, table")?.querySelectorAll("input") ?? []) {
        if (box.matches("[data-select]")) box.checked = target.checked;
      }
    }
    countSelected(target.form);
  });

  const FOCUS_KEY = "wardmesh-filter";

  // Filters apply at once, and keep the focus across the page load.
  document.addEventListener("change", ({ target }) => {
    if (!(target instanceof HTMLInputElement || target instanceof HTMLSelectElement)) return;
    const { form, name, type, value } = target;
    // A date also changes with each digit of its year.
    if (!form?.matches(".live:not(.menu *)") || (type === "date" && value.startsWith("0"))) return;
    if (name === "since") for (const day of form.querySelectorAll("input")) if (day.type === "date") day.value = "";
    sessionStorage.setItem(FOCUS_KEY, name);
    form.requestSubmit();
  });

  document.addEventListener("DOMContentLoaded", () => {
    const name = sessionStorage.getItem(FOCUS_KEY);
    sessionStorage.removeItem(FOCUS_KEY);
    const control = name && document.querySelector(`.live [name="${CSS.escape(name)}"]:not([type=hidden])`);
    if (control instanceof HTMLElement) control.focus({ preventScroll: true });
    // A link to a folded step opens it.
    document.getElementById(location.hash.slice(1))?.querySelector("details")?.setAttribute("open", "");
  });

  document.addEventListener("submit", (event) => {
    const question = event.submitter?.dataset.confirm;
    if (question && !confirm(question)) event.preventDefault();
  });
}
