/**
 * A deterministic TPC-H data generator. It follows the distributions of the specification and produces lines for LOAD
 * DATA.
 */

import { SeededRandom } from '../../base/index.ts';
import {
  colours,
  commentWords,
  containerSyllables,
  instructions,
  modes,
  nations,
  priorities,
  regions,
  segments,
  typeSyllables,
} from './words.ts';

const DAY_MS = 86_400_000;
const FIRST_DAY = Date.UTC(1992, 0, 1) / DAY_MS;
/** Orders end early enough for all dates of their lines to lie before 1999. */
const ORDER_DAYS = Date.UTC(1998, 11, 31) / DAY_MS - FIRST_DAY - 151 + 1;
const CURRENT_DAY = Date.UTC(1995, 5, 17) / DAY_MS;

type Line = readonly (string | number)[];

export interface Sizes {
  readonly suppliers: number;
  readonly parts: number;
  readonly customers: number;
  readonly orders: number;
}

export function sizesOf(scale: number): Sizes {
  const rows = (perScale: number): number => Math.max(10, Math.round(perScale * scale));
  return { suppliers: rows(10_000), parts: rows(200_000), customers: rows(150_000), orders: rows(1_500_000) };
}

class Source {
  readonly #random: SeededRandom;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
  }

  /** A whole number from `low` to `high`, both included. */
  between(low: number, high: number): number {
    return low + this.#random.below(high - low + 1);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)] as T;
  }

  comment(least: number, most: number): string {
    const length = this.between(least, most);
    let text = this.pick(commentWords);
    while (text.length < length) text += ` ${this.pick(commentWords)}`;
    return text.slice(0, length).trimEnd();
  }

  phone(nation: number): string {
    return `${nation + 10}-${this.between(100, 999)}-${this.between(100, 999)}-${this.between(1000, 9999)}`;
  }

  cents(low: number, high: number): string {
    return money(this.between(low, high));
  }
}

function money(cents: number): string {
  return (cents / 100).toFixed(2);
}

function date(day: number): string {
  return new Date(day * DAY_MS).toISOString().slice(0, 10);
}

function numbered(name: string, key: number): string {
  return `${name}#${String(key).padStart(9, '0')}`;
}

function retailCents(part: number): number {
  return 90_000 + (Math.floor(part / 10) % 20_001) + 100 * (part % 1000);
}

/** The i-th of the four suppliers of a part. */
function supplierOf(part: number, i: number, suppliers: number): number {
  return ((part + i * (Math.floor(suppliers / 4) + Math.floor((part - 1) / suppliers))) % suppliers) + 1;
}

function* suppliers({ suppliers: count }: Sizes): Generator<Line> {
  const source = new Source(1);
  for (let key = 1; key <= count; key++) {
    const nation = source.between(0, 24);
    const comment = source.comment(25, 80);
    // 5 of 10,000 have complaints, as many recommendations; small scales have at least one of each.
    const remark = key % 2000 === 7 ? 'Customer slow Complaints ' : key % 2000 === 8 ? 'Customer even Recommends ' : '';
    const address = source.comment(10, 40);
    const balance = source.cents(-99_999, 999_999);
    yield [key, numbered('Supplier', key), address, nation, source.phone(nation), balance, remark + comment];
  }
}

function* parts({ parts: count }: Sizes): Generator<Line> {
  const source = new Source(2);
  for (let key = 1; key <= count; key++) {
    const names = new Set<string>();
    while (names.size < 5) names.add(source.pick(colours));
    const maker = source.between(1, 5);
    const type = typeSyllables.map((syllables) => source.pick(syllables)).join(' ');
    const container = containerSyllables.map((syllables) => source.pick(syllables)).join(' ');
    const brand = `Brand#${maker}${source.between(1, 5)}`;
    const size = source.between(1, 50);
    const comment = source.comment(5, 22);
    const price = money(retailCents(key));
    yield [key, [...names].join(' '), `Manufacturer#${maker}`, brand, type, size, container, price, comment];
  }
}

function* partSuppliers({ parts: count, suppliers: others }: Sizes): Generator<Line> {
  const source = new Source(3);
  for (let part = 1; part <= count; part++) {
    for (let i = 0; i < 4; i++) {
      const cost = source.cents(100, 100_000);
      yield [part, supplierOf(part, i, others), source.between(1, 9999), cost, source.comment(49, 198)];
    }
  }
}

function* customers({ customers: count }: Sizes): Generator<Line> {
  const source = new Source(4);
  for (let key = 1; key <= count; key++) {
    const nation = source.between(0, 24);
    const address = source.comment(10, 40);
    const balance = source.cents(-99_999, 999_999);
    const comment = source.comment(29, 116);
    const name = numbered('Customer', key);
    yield [key, name, address, nation, source.phone(nation), balance, source.pick(segments), comment];
  }
}

interface Order {
  readonly order: Line;
  readonly items: readonly Line[];
}

function* ordersWithItems({ orders, customers: buyers, parts: goods, suppliers: sellers }: Sizes): Generator<Order> {
  const source = new Source(5);
  const clerks = Math.max(1, Math.round(orders / 1500));
  for (let i = 0; i < orders; i++) {
    // Of each 32 keys the first 8 are used, and a third of the customers never order.
    const key = Math.floor(i / 8) * 32 + (i % 8) + 1;
    let customer = source.between(1, buyers);
    while (customer % 3 === 0) customer = source.between(1, buyers);
    const day = FIRST_DAY + source.between(0, ORDER_DAYS - 1);
    const items: Line[] = [];
    let total = 0;
    let open = 0;
    for (let number = source.between(1, 7); number > 0; number--) {
      const part = source.between(1, goods);
      const quantity = source.between(1, 50);
      const cents = quantity * retailCents(part);
      const discount = source.between(0, 10);
      const tax = source.between(0, 8);
      const shipped = day + source.between(1, 121);
      const received = shipped + source.between(1, 30);
      const isOpen = shipped > CURRENT_DAY;
      if (isOpen) open++;
      total += (cents * (100 + tax) * (100 - discount)) / 10_000;
      items.push([
        key,
        part,
        supplierOf(part, source.between(0, 3), sellers),
        items.length + 1,
        quantity,
        money(cents),
        money(discount),
        money(tax),
        received <= CURRENT_DAY ? source.pick(['R', 'A']) : 'N',
        isOpen ? 'O' : 'F',
        date(shipped),
        date(day + source.between(30, 90)),
        date(received),
        source.pick(instructions),
        source.pick(modes),
        source.comment(10, 43),
      ]);
    }
    const status = open === 0 ? 'F' : open === items.length ? 'O' : 'P';
    const clerk = numbered('Clerk', source.between(1, clerks));
    const priority = source.pick(priorities);
    const comment = source.comment(19, 78);
    yield { order: [key, customer, status, money(Math.round(total)), date(day), priority, clerk, 0, comment], items };
  }
}

function* ordersOf(sizes: Sizes): Generator<Line> {
  for (const { order } of ordersWithItems(sizes)) yield order;
}

function* itemsOf(sizes: Sizes): Generator<Line> {
  for (const { items } of ordersWithItems(sizes)) yield* items;
}

export const tables: Readonly<Record<string, (sizes: Sizes) => Iterable<Line>>> = {
  region: () => regions.map((name, key) => [key, name, 'a part of the world']),
  nation: () => nations.map(([name, region], key) => [key, name, region, 'a country']),
  supplier: suppliers,
  part: parts,
  partsupp: partSuppliers,
  customer: customers,
  orders: ordersOf,
  lineitem: itemsOf,
};

const LINES_PER_PIECE = 1000;

/** Yields the file for LOAD DATA in chunks. */
export function* fileOf(lines: Iterable<Line>): Generator<Buffer> {
  let piece: string[] = [];
  for (const line of lines) {
    piece.push(`${line.join('\t')}\n`);
    if (piece.length < LINES_PER_PIECE) continue;
    yield Buffer.from(piece.join(''));
    piece = [];
  }
  if (piece.length > 0) yield Buffer.from(piece.join(''));
}
