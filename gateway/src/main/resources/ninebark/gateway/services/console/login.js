import {logIn, startProviderLogin} from './api.js';
import {Field, Form, attempt, html} from './components.js';

/** The login, with an access key or, if the store has a directory, with a name and a password. */
export default function Login({reason, hasProvider, onLogIn}) {
  return html`<main class="login">
    <img src=${new URL('icon.svg', import.meta.url).pathname} alt="" width="40" height="40" />
    <h1>Ninebark</h1>
    ${reason && html`<p class="quiet" role="status">${reason}</p>`}
    ${hasProvider && html`<button class="strong" onClick=${() => attempt(startProviderLogin)}>Log in with your organisation</button>
      <p class="quiet">or with a key of this store:</p>`}
    <${Form} submit="Log in" onSubmit=${async ({name, secret, code}) => {
      await logIn(name.trim(), secret.trim(), code.trim());
      await onLogIn();
    }}>
      <${Field} label="Access key or user name" name="name" required autofocus autocomplete="username" spellcheck=${false} />
      <${Field} label="Secret key or password" name="secret" type="password" required autocomplete="current-password" />
      <${Field} label="Code of your authenticator app" hint="Only if you use one." name="code" inputmode="numeric"
        pattern="[0-9]{6}" autocomplete="one-time-code" />
    <//>
  </main>`;
}
