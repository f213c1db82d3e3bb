import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { readTextFile } from '../../config/text-file.ts'
import { parseBlueprint, refuseFile, writeBlueprint } from './blueprint.ts'
import type { Blueprints } from './schema.ts'

/** The blueprints of the lab. */
export const labBlueprints = fileURLToPath(new URL('../../../../examples/', import.meta.url))

const mostBytes = 256 * 1024
const ending = /\.(?:ya?ml|json)$/i

/** The blueprints of one folder. People give the name of a file and never a path, so a message cannot read other files. */
export function openBlueprints(folder: string | undefined): Blueprints {
  const list = async (): Promise<string[] | undefined> => {
    if (folder === undefined) return undefined
    const files = await readdir(folder).catch(() => [])
    return files.filter((file) => ending.test(file) && file.toLowerCase() !== 'quorum.yaml').sort()
  }
  return {
    list,
    async read(name) {
      const wanted = name.toLowerCase()
      const file = (await list())?.find((one) =>
        [one, one.replace(ending, '')].some((as) => as.toLowerCase() === wanted),
      )
      if (folder === undefined || file === undefined) return undefined
      const read = readTextFile(join(folder, file), mostBytes)
      return 'text' in read ? parseBlueprint(read.text) : refuseFile(read.cause)
    },
    write: writeBlueprint,
  }
}
