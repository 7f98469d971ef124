/** The form that logs in to a database account. */

import { useState } from 'preact/hooks';
import { logIn, messageOf } from '../server.ts';
import { Failure } from './layout.tsx';

export function LoginForm({ purpose, onLogin }: { readonly purpose: string; readonly onLogin?: () => void }) {
  const [error, setError] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const submit = async (form: HTMLFormElement): Promise<void> => {
    const fields = new FormData(form);
    setBusy(true);
    try {
      await logIn({ user: fields.get('user') as string, password: fields.get('password') as string });
      onLogin?.();
    } catch (thrown) {
      setError(messageOf(thrown));
    }
    setBusy(false);
  };
  return (
    <form
      class="login"
      method="post"
      onSubmit={(event) => {
        event.preventDefault();
        if (!isBusy) void submit(event.currentTarget);
      }}
    >
      <p class="quiet">{purpose}</p>
      <label>
        User <input name="user" autocomplete="username" autocapitalize="off" defaultValue="root" required />
      </label>
      <label>
        Password <input name="password" type="password" autocomplete="current-password" />
      </label>
      <button type="submit" class="primary">
        Log in
      </button>
      {error !== undefined && <Failure>{error}</Failure>}
    </form>
  );
}
