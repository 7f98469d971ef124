import { createRoot } from 'react-dom/client';
import { App, Failure } from './app.tsx';
import { openDatabase } from './database.ts';

const root = createRoot(document.getElementById('root')!);
openDatabase().then(
  (database) => root.render(<App {...database} />),
  (error: unknown) => root.render(<Failure error={error} />),
);
