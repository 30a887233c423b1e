// Says why the modules could not be loaded, since none of them runs then. The page has the notice from the
// start, for the case that this script fails too, and main.js removes it.
'use strict';
{
  const tell = (why) => {
    const notice = document.getElementById('unloaded');
    if (!notice) return;
    notice.dataset.failed = '';
    document.getElementById('unloaded-why').textContent = why;
    document.getElementById('findings').textContent = 'The console cannot start.';
  };

  const whyNot = async (address) => {
    const response = await fetch(address).catch(() => null);
    if (!response) return `There is no answer for ${address}.`;
    if (response.ok) return `${address} or a file that it imports did not arrive, or came with the wrong type.`;
    const said = await response.json().catch(() => null);
    return `${address} gets HTTP status ${response.status}${said?.message ? `: ${said.message}` : ''}.`;
  };

  addEventListener('error', async ({target, message}) => {
    if (target instanceof HTMLScriptElement) tell(await whyNot(target.src));
    else if (message) tell(`This browser may be too old: ${message}.`);
  }, {capture: true});
}
