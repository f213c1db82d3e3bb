/** Reads the multipart/form-data of an upload: fields, and the name and size of the file. */
import type { IncomingMessage } from 'node:http'

export interface Upload {
  filename: string
  size: number
}

interface Form {
  fields: Record<string, string>
  upload?: Upload
}

/** One part of the body: a file if it has a file name, otherwise a field. */
interface Part {
  name: string
  filename: string | undefined
  size: number
  text: string
}

const HEADERS_END = Buffer.from('\r\n\r\n')

/** Only counts the bytes of the file, so that a large ISO image uses no memory. */
export async function readUpload(request: IncomingMessage, contentType: string): Promise<Form> {
  const boundary = /boundary="?([^";]+)"?/i.exec(contentType)?.[1] ?? ''
  const delimiter = Buffer.from(`\r\n--${boundary}`)

  const form: Form = { fields: {} }
  let part: Part | undefined
  // The first delimiter has no line break before it. With one, it looks like all others.
  let buffered: Buffer = Buffer.from('\r\n')

  for await (const chunk of request) {
    buffered = Buffer.concat([buffered, chunk as Buffer])

    while (buffered.includes(delimiter)) {
      const delimiterAt = buffered.indexOf(delimiter)
      const headersEndAt = buffered.indexOf(HEADERS_END, delimiterAt)
      const hasNextPart = headersEndAt !== -1
      const isEndOfForm = !hasNextPart && startsWithDashes(buffered.subarray(delimiterAt + delimiter.length))
      if (!hasNextPart && !isEndOfForm) break

      if (part) {
        appendBytes(part, buffered.subarray(0, delimiterAt))
        addToForm(form, part)
      }
      if (isEndOfForm) return form

      part = startPart(buffered.subarray(delimiterAt, headersEndAt).toString('utf8'))
      buffered = buffered.subarray(headersEndAt + HEADERS_END.length)
    }

    if (!part) continue
    const contentLength = measureContent(buffered, delimiter)
    appendBytes(part, buffered.subarray(0, contentLength))
    buffered = buffered.subarray(contentLength)
  }
  return form
}

const startsWithDashes = (bytes: Buffer) => bytes.toString('latin1', 0, 2) === '--'

/** How many of the bytes are surely content. The last ones may be the start of a delimiter that the next chunk completes. */
function measureContent(bytes: Buffer, delimiter: Buffer): number {
  const delimiterAt = bytes.indexOf(delimiter)
  return delimiterAt === -1 ? Math.max(0, bytes.length - delimiter.length) : delimiterAt
}

function startPart(headers: string): Part {
  const filename = /filename="([^"]*)"/i.exec(headers)?.[1]
  const name = /[ ;]name="([^"]*)"/i.exec(headers)?.[1] ?? ''
  return { name, filename, size: 0, text: '' }
}

function appendBytes(part: Part, bytes: Buffer) {
  part.size += bytes.length
  if (part.filename === undefined) part.text += bytes.toString('utf8')
}

function addToForm(form: Form, { name, filename, size, text }: Part) {
  if (filename === undefined) form.fields[name] = text
  else form.upload = { filename, size }
}
