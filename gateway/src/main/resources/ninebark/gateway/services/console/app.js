// Starts the console: login, navigation, and the page that the address names.

import {currentPage, link} from './address.js';
import {HOME, finishProviderLogin, logOut, may, session as readSession} from './api.js';
import {Failure, Toasts, html} from './components.js';
import {Trouble} from './disks.js';
import Login from './login.js';
import {pages} from './pages.js';
import {Uploads} from './uploads.js';
import {render, useEffect, useErrorBoundary, useLayoutEffect, useState} from './preact.js';

// All other addresses are relative to the page's own, so it takes that address at once.
const fromProvider = location.pathname === `${HOME}console/openid` && new URLSearchParams(location.search);
if (fromProvider) history.replaceState(null, '', HOME);

function App() {
  const [session, setSession] = useState();
  const [reason, setReason] = useState('');
  const [hasProvider, setHasProvider] = useState(false);
  const open = async () => {
    try {
      const found = await readSession();
      if (!found.user) {
        setHasProvider(found.hasProvider);
        setSession(null);
        return;
      }
      const rights = pages.filter(page => page.right).map(page => page.right);
      const allowed = await may(...rights);
      found.pages = pages.filter(page => !page.right || allowed[rights.indexOf(page.right)]);
      setReason('');
      // A renewal in another tab changes nothing here.
      setSession(old => (old?.user === found.user ? old : found));
    } catch (error) {
      if (error.code !== 'LoggedOut') setReason(error.message);
      setSession(null);
    }
  };
  useEffect(() => {
    const end = ({detail}) => setSession(old => {
      if (old) setReason(detail);
      return null;
    });
    addEventListener('logged-out', end);
    // Another tab has logged in or out.
    addEventListener('login-changed', open);
    if (fromProvider) finishProviderLogin(fromProvider).catch(error => setReason(error.message)).then(open);
    else open();
    return () => {
      removeEventListener('logged-out', end);
      removeEventListener('login-changed', open);
    };
  }, []);
  const leave = async () => {
    await logOut().catch(error => setReason(`This browser has forgotten the login, but the server could not end it. ${error.message}`));
    await open();
  };
  if (session === undefined) return null;
  return html`${session
    ? html`<${Shell} key=${session.user} session=${session} onLogOut=${leave} />`
    : html`<${Login} reason=${reason} hasProvider=${hasProvider} onLogIn=${open} />`}
    <${Toasts} />`;
}

function Shell({session, onLogOut}) {
  const [address, setAddress] = useState(currentPage);
  // Before the browser can follow a link, which another effect would miss.
  useLayoutEffect(() => {
    const follow = () => setAddress(currentPage());
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  const page = session.pages.find(one => one.id === address.id) ?? session.pages[0];
  useEffect(() => {
    document.title = `${page.name} · Ninebark`;
  }, [page]);
  const name = session.user.split(/[:/]/).at(-1);
  return html`
    <header class="bar">
      <a class="skip" href="#main" onClick=${event => { event.preventDefault(); document.querySelector('main').focus(); }}>Skip to the content</a>
      <a class="brand" href=${link(session.pages[0].id)}><img src=${new URL('icon.svg', import.meta.url).pathname} alt="" /> Ninebark</a>
      <nav aria-label="Pages">${session.pages.map(one =>
        html`<a href=${link(one.id)} aria-current=${one === page ? 'page' : undefined}>${one.name}</a>`)}</nav>
      <div class="who"><span title=${session.user}>${name}</span><button class="plain" onClick=${onLogOut}>Log out</button></div>
    </header>
    ${session.pages.some(one => one.id === 'overview')
      && html`<${Trouble} hasHeadline=${page.hasHeadline && address.path.length === 0} except=${address.path[1]} />`}
    <main id="main" tabindex="-1"><${Page} key=${page.id} page=${page} address=${address} session=${session} /></main>
    <${Uploads} />`;
}

function Page({page, address, session}) {
  const [module, setModule] = useState();
  const [failure] = useErrorBoundary(error => console.error(error));
  useEffect(() => {
    page.load().then(setModule, () => location.reload());
  }, [page]);
  if (failure) return html`<${Failure} error=${failure} />`;
  return module && html`<${module.default} path=${address.path} query=${address.query} session=${session} />`;
}

render(html`<${App} />`, document.body);
