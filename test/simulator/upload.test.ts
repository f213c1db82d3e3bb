import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { expect, test } from 'vitest'
import { readUpload } from '../../src/simulator/requests/upload.ts'

const form = new FormData()
form.set('content', 'iso')
form.set('filename', new Blob([new Uint8Array(300_000)]), 'año.iso')
const encoded = new Response(form)
const body = Buffer.from(await encoded.arrayBuffer())

const read = (...chunks: Buffer[]) =>
  readUpload(Readable.from(chunks) as IncomingMessage, encoded.headers.get('content-type')!)

test("an upload gives its fields and the file's name and size", async () => {
  expect(await read(body.subarray(0, 20), body.subarray(20, -20), body.subarray(-20))).toEqual({
    fields: { content: 'iso' },
    upload: { filename: 'año.iso', size: 300_000 },
  })
})

test('an upload that breaks off is not taken for a smaller file', async () => {
  await expect(read(body.subarray(0, 100_000))).rejects.toThrow(/unexpected end/i)
})
