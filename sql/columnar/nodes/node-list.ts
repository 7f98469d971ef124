/**
 * The list of columnar nodes on TiKV. Shoal's PD keeps the list and serves it through its administration API. TiKV's PD
 * has no such API, so there the list is a record in the KV store.
 */

import { type Key, keyOf } from '../../../base/index.ts';
import {
  type AdminRequest,
  type AdminResponse,
  COLUMNAR_NODES_TOPIC,
  type ColumnarNodeList,
  columnarNodes,
  type PdAdmin,
  withColumnarNode,
  withoutColumnarNode,
} from '../../../pd/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';

const LIST_KEY: Key = keyOf('mshoal:columnar:nodes');

/**
 * Returns `pd`, or on TiKV a wrapper that serves the requests about columnar nodes from the KV store. The wrapper may
 * also reject with TransactionError.
 */
export function withColumnarNodeList(pd: PdAdmin, storage: Storage): PdAdmin {
  if (capabilitiesOf(storage).hasPdExtensions) return pd;
  const ask = async (question: AdminRequest): Promise<unknown> => {
    switch (question.kind) {
      case 'columnar-nodes':
        return columnarNodes(decode(await storage.getLatest(LIST_KEY)));
      case 'join-columnar-node':
        return columnarNodes(await changeList(storage, (list) => withColumnarNode(list, question.address)));
      case 'remove-columnar-node':
        await changeList(storage, (list) => withoutColumnarNode(list, question.address));
        return null;
      default:
        return await pd.ask(question);
    }
  };
  return { ask: (question) => ask(question) as Promise<AdminResponse<(typeof question)['kind']>> };
}

async function changeList(
  storage: Storage,
  change: (list: ColumnarNodeList) => ColumnarNodeList,
): Promise<ColumnarNodeList> {
  let list: ColumnarNodeList = {};
  await inTransaction(storage, async (transaction) => {
    list = change(decode(await transaction.get(LIST_KEY)));
    transaction.put(LIST_KEY, Buffer.from(JSON.stringify(list)));
  });
  storage.notices?.publish(COLUMNAR_NODES_TOPIC);
  return list;
}

function decode(value: Uint8Array | undefined): ColumnarNodeList {
  return value === undefined ? {} : (JSON.parse(Buffer.from(value).toString()) as ColumnarNodeList);
}
