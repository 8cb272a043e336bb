/** Keeps the place of a reader who uses keys. A browser drops the focus when its element is removed or disabled. */

/** Also for elements that the Tab key does not reach, such as headings. */
export function focusOn(element: HTMLElement): void {
  if (element.tabIndex < 0 && !element.hasAttribute('tabindex')) {
    element.tabIndex = -1;
    element.addEventListener('blur', () => element.removeAttribute('tabindex'), { once: true });
  }
  element.focus({ preventScroll: true });
}

/** When the focused element goes away, the nearest one around it takes the focus. */
export function keepFocus(root: HTMLElement): void {
  let path: readonly HTMLElement[] = [];
  root.addEventListener('focusin', (event) => {
    path = event.composedPath().filter((target) => target instanceof HTMLElement);
  });
  const isUsable = (element: HTMLElement): boolean => element.isConnected && !element.matches(':disabled');
  new MutationObserver(() => {
    const [last] = path;
    const isDropped = document.activeElement === document.body || document.activeElement === last;
    const next = last !== undefined && !isUsable(last) && isDropped ? path.find(isUsable) : undefined;
    if (next !== undefined) focusOn(next);
  }).observe(root, { subtree: true, childList: true, attributeFilter: ['disabled'] });
}
