// The keys of the look-alikes page. Each presses the control that names it in `aria-keyshortcuts`.
{
  /** @param {Element} screen */
  const makers = (screen) => [...screen.querySelectorAll("input")].filter(({ name }) => name === "registrant");

  /** @param {Element} screen */
  const countTicked = (screen) => {
    const sizes = makers(screen).filter((box) => box.checked).map((box) => Number(box.closest("td")?.dataset.devices));
    const count = sizes.reduce((sum, size) => sum + size, 0);
    screen.querySelector("[data-ticked]")?.replaceChildren(`${count.toLocaleString("en-US")} ${count === 1 ? "device" : "devices"}`);
  };

  /**
   * @param {Element} screen
   * @param {KeyboardEvent} event
   */
  const press = (screen, event) => {
    const { target, key } = event;
    if (!(target instanceof HTMLElement) || event.ctrlKey || event.metaKey || event.altKey) return;
    if (target.matches("input:not([type=checkbox], [type=radio]), select, textarea")) {
      if (key === "Escape" && screen.contains(target)) target.blur();
      return;
    }
    // An open menu, a focused link or button, and a focused choice keep their own keys.
    if (target.closest(".menu[open]") || (key === "Enter" && target.matches("a, button, summary"))) return;
    if (key.startsWith("Arrow") && target.matches("[type=radio]")) return;
    const control = screen.querySelector(`[aria-keyshortcuts="${CSS.escape(key)}" i]`);
    if (!(control instanceof HTMLElement)) return;
    event.preventDefault();
    // A key that is held down must not answer the next question too.
    if (event.repeat) return;
    if (control instanceof HTMLInputElement && control.type === "search") {
      control.focus();
      control.select();
    } else {
      control.click();
    }
  };

  document.addEventListener("DOMContentLoaded", () => {
    const screen = document.querySelector(".look-alikes");
    if (!screen) return;
    countTicked(screen);
    screen.addEventListener("change", () => countTicked(screen));
    document.addEventListener("keydown", (event) => press(screen, event));
    // A search loads the page again, which must not tick a maker that the visitor has left out.
    screen.querySelector("form[method=get]")?.addEventListener("formdata", (event) => {
      if (!(event instanceof FormDataEvent)) return;
      for (const box of makers(screen)) if (!box.checked) event.formData.append("without", box.value);
    });
  });
}
