/**
 * Parses a `multipart/form-data` upload to the simulator. It extracts the form fields and the file's name and size, but
 * discards the file's content.
 */
import type { IncomingMessage } from 'node:http'

export interface Upload {
  filename: string
  size: number
}

interface Form {
  fields: Record<string, string>
  upload?: Upload
}

/** One part of the body. It is a file if it has a `filename`, and otherwise a field. */
interface Part {
  name: string
  filename: string | undefined
  size: number
  text: string
}

const HEADERS_END = Buffer.from('\r\n\r\n')

/**
 * Reads the form from the request stream. The file's bytes are only counted, so a large ISO image isn't kept in memory.
 */
export async function readUpload(request: IncomingMessage, contentType: string): Promise<Form> {
  const boundary = /boundary="?([^";]+)"?/i.exec(contentType)?.[1] ?? ''
  const delimiter = Buffer.from(`\r\n--${boundary}`)

  const form: Form = { fields: {} }
  let part: Part | undefined
  // Unlike the others, the first delimiter isn't preceded by a line break. Add one so that it needs no special case.
  let buffered: Buffer = Buffer.from('\r\n')

  for await (const chunk of request) {
    buffered = Buffer.concat([buffered, chunk as Buffer])

    // At each delimiter, finish the current part and start the next. A delimiter followed by `--` ends the form.
    while (buffered.includes(delimiter)) {
      const delimiterAt = buffered.indexOf(delimiter)
      const headersEndAt = buffered.indexOf(HEADERS_END, delimiterAt)
      const hasNextPart = headersEndAt !== -1
      const isEndOfForm = !hasNextPart && startsWithDashes(buffered.subarray(delimiterAt + delimiter.length))
      // The next part's headers are incomplete, so wait for more data.
      if (!hasNextPart && !isEndOfForm) break

      if (part) {
        appendBytes(part, buffered.subarray(0, delimiterAt))
        addToForm(form, part)
      }
      if (isEndOfForm) return form

      part = startPart(buffered.subarray(delimiterAt, headersEndAt).toString('utf8'))
      buffered = buffered.subarray(headersEndAt + HEADERS_END.length)
    }

    // Consume the current part's content so far, so that the buffer stays small.
    if (!part) continue
    const contentLength = measureContent(buffered, delimiter)
    appendBytes(part, buffered.subarray(0, contentLength))
    buffered = buffered.subarray(contentLength)
  }
  return form
}

const startsWithDashes = (bytes: Buffer) => bytes.toString('latin1', 0, 2) === '--'

/**
 * Returns how many leading bytes certainly belong to the current part. The last few may be the start of a delimiter
 * that the next chunk completes.
 */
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
