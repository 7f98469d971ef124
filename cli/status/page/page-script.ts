/**
 * The browser script of the status page, which refreshes the page and implements the copy buttons. Without JavaScript
 * the page is static.
 */

export const PAGE_SCRIPT = `
const EVERY_MS = 3000;
let isHeld = false;
document.addEventListener('pointerdown', () => { isHeld = true; });
document.addEventListener('pointerup', () => setTimeout(() => { isHeld = false; }, 500));
document.addEventListener('click', async (event) => {
  const line = event.target.closest('[data-copy]')?.dataset.copy;
  if (line === undefined) return;
  await navigator.clipboard.writeText(line);
  event.target.textContent = 'copied';
});
async function renew() {
  if (!document.hidden && !isHeld && getSelection().isCollapsed) {
    try {
      const answer = await fetch(location.pathname);
      const next = new DOMParser().parseFromString(await answer.text(), 'text/html');
      for (const part of ['header', 'main']) document.querySelector(part).replaceWith(next.querySelector(part));
    } catch {
      const state = document.querySelector('#health');
      state.textContent = 'not responding';
      state.className = 'bad';
    }
  }
  setTimeout(renew, EVERY_MS);
}
setTimeout(renew, EVERY_MS);
`;
