import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseXml } from '../../backup/s3/s3-xml.ts';

const LISTING = `
  <?xml version="1.0" encoding="UTF-8"?>
  <ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
    <!-- <IsTruncated>true</IsTruncated> -->
    <Prefix/>
    <Contents><Key>a &amp; &#x62;&#13;</Key><Owner><ID>1</ID></Owner><Size>1</Size></Contents>
    <Contents><Key><![CDATA[<c>]]></Key></Contents>
    <Contents><Key>control &#x1; character</Key><Size>3</Size></Contents>
    <IsTruncated>false</IsTruncated>
  </ListBucketResult>`;

test('the elements of a listing are read with their entities, CDATA sections and comments', () => {
  const xml = parseXml(LISTING);
  const [first, second, third] = xml.elements('Contents');
  assert.deepEqual([first?.text('Key'), first?.text('Size')], ['a & b\r', '1']);
  assert.equal(first?.elements('Owner')[0]?.text('ID'), '1');
  assert.deepEqual([second?.text('Key'), second?.text('Size'), third?.text('Size')], ['<c>', '', '3']);
  assert.deepEqual([xml.text('IsTruncated'), xml.text('Prefix'), xml.text('Missing')], ['false', '', '']);
});

test('a response that is cut off anywhere is incomplete', () => {
  assert.equal(parseXml(LISTING).isCompleteWith('IsTruncated'), true);
  assert.equal(parseXml(LISTING).isCompleteWith('ETag'), false);
  for (let length = 0; length < LISTING.length; length++)
    assert.equal(parseXml(LISTING.slice(0, length)).isCompleteWith('Contents'), false, `${length} characters`);
});

test('a response that is not XML has no error code', () => {
  for (const text of ['', 'Bad Gateway', '{"a":"<"}', '<!DOCTYPE html><html><hr><p a=b>502 &nbsp;</html></html>'])
    assert.equal(parseXml(text).text('Code'), '');
});
