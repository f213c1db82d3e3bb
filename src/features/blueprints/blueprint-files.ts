/**
 * Lists and reads the blueprints in the configured folder. A blueprint is a YAML or JSON file that describes a cluster.
 *
 * Blueprint names come from chat messages. We only compare them with the folder's listing and never use them as a path,
 * so a message can't read any other file. quorum.yaml is excluded, in case it is in the same folder.
 */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { readTextFile } from '../../config/text-file.ts'
import type { HiddenUrls } from '../../core/values/hidden-urls.ts'
import { parseBlueprint, refuseFile, writeBlueprint } from './blueprint.ts'
import type { Blueprint, Blueprints } from './schema.ts'

/** The folder with the example blueprints, which the simulated lab uses unless another folder is configured. */
export const labBlueprints = fileURLToPath(new URL('../../../../examples/', import.meta.url))

const maxBytes = 256 * 1024
const extensionPattern = /\.(?:ya?ml|json)$/i

/**
 * Creates the service that reads blueprints from `folder`, which is `undefined` if none is configured. Names are
 * case-insensitive and may omit the extension.
 */
export function openBlueprints(folder: string | undefined, urls: HiddenUrls): Blueprints {
  const list = async (): Promise<string[] | undefined> => {
    if (folder === undefined) return undefined
    const files = await readdir(folder).catch((error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT') return []
      throw error
    })
    return files.filter((file) => extensionPattern.test(file) && file.toLowerCase() !== 'quorum.yaml').sort()
  }
  return {
    list,
    async read(name) {
      const wanted = name.toLowerCase()
      const isWanted = (file: string) =>
        file.toLowerCase() === wanted || file.replace(extensionPattern, '').toLowerCase() === wanted
      const files = await list()
      const file = files?.find(isWanted)
      if (folder === undefined || file === undefined) return undefined

      const result = readTextFile(join(folder, file), maxBytes)
      const parsed = 'text' in result ? parseBlueprint(result.text) : refuseFile(result.cause)
      return 'blueprint' in parsed ? { blueprint: await hideUrls(parsed.blueprint, urls) } : parsed
    },
    write: writeBlueprint,
  }
}

/** Replaces each URL that has secret parts with its stand-in, because the plan is shown and its job is stored. */
async function hideUrls(blueprint: Blueprint, urls: HiddenUrls): Promise<Blueprint> {
  const hide = async (download: Blueprint['downloads'][number]) => {
    // Encode spaces first. `hideSecrets` ends a URL at a space, and would miss a query that comes after one.
    const url = await urls.hideSecrets(download.url.replaceAll(' ', '%20'))
    return url === download.url ? download : { ...download, url, realUrl: download.url }
  }
  return { ...blueprint, downloads: await Promise.all(blueprint.downloads.map(hide)) }
}
