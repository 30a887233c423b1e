// Light or dark: as the system says, unless the reader has chosen the other. This is a classic script
// in the head of the page, so that the page is never drawn in the wrong theme first.
'use strict';
{
  const system = matchMedia('(prefers-color-scheme: dark)');
  const ofSystem = () => (system.matches ? 'dark' : 'light');
  let chosen = null;

  // A browser may forbid storage. The choice then lasts until the page is loaded again.
  const withStorage = (use) => {
    try {
      return use(localStorage);
    } catch {
      return null;
    }
  };

  const other = () => ((chosen ?? ofSystem()) === 'dark' ? 'light' : 'dark');

  const apply = () => {
    document.documentElement.dataset.theme = chosen ?? ofSystem();
    document.getElementById('theme')?.setAttribute('aria-label', `Switch to the ${other()} theme`);
  };

  // Whoever switches back to the system's theme follows the system again.
  const toggle = () => {
    chosen = other() === ofSystem() ? null : other();
    withStorage((storage) =>
      (chosen ? storage.setItem('quorate.theme', chosen) : storage.removeItem('quorate.theme')));
    apply();
  };

  chosen = withStorage((storage) => storage.getItem('quorate.theme'));
  apply();
  system.addEventListener('change', apply);
  addEventListener('DOMContentLoaded', () => {
    apply();
    document.getElementById('theme').addEventListener('click', toggle);
  });
}
