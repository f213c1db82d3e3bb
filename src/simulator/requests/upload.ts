/**
 * Parses a `multipart/form-data` upload to the simulator. It extracts the form fields and the file's name and size, but
 * discards the file's content.
 */
import type { IncomingMessage } from 'node:http'
import { pipeline } from 'node:stream/promises'

export interface Upload {
  filename: string
  size: number
}

interface Form {
  fields: Record<string, string>
  upload?: Upload
}

/**
 * Reads the form from the request stream. The file's bytes are only counted, so a large ISO image isn't kept in memory.
 */
export async function readUpload(request: IncomingMessage, contentType: string): Promise<Form> {
  // Load the library on demand, because only other programs upload. Quorum never does.
  const { Busboy } = await import('@fastify/busboy')
  const parser = new Busboy({ headers: { 'content-type': contentType }, preservePath: true })

  const form: Form = { fields: {} }
  parser.on('field', (name, value) => {
    form.fields[name] = value
  })
  parser.on('file', (_name, content, filename) => {
    const upload = { filename, size: 0 }
    form.upload = upload
    content.on('data', (chunk: Buffer) => {
      upload.size += chunk.length
    })
    content.on('error', (error) => parser.destroy(error))
  })

  await pipeline(request, parser)
  return form
}
