import { describe, expect, test } from 'vitest'
import type { z } from 'zod'
import { loadCatalogue } from '../../src/app/runtime.ts'
import { describeArg } from '../../src/core/values/args.ts'
import { readArguments, tokenize } from '../../src/syntax/parse.ts'
import { spellKey, spellOption } from '../../src/syntax/spanish-arguments.ts'
import { spellLine, spellPath } from '../../src/syntax/spell-line.ts'

const catalogue = await loadCatalogue()
const spell = (line: string): string => spellLine(line, 'es', catalogue)

function orderOf(line: string): object {
  const { entry, rest } = catalogue.findExact(tokenize(line))!
  const { given, faults } = readArguments(rest, entry.command)
  const values = Object.entries(given.values).map(([name, value]) => [
    name,
    entry.command.args.shape[name].safeParse(value).data ?? value,
  ])
  return { ...given, path: entry.path, values: Object.fromEntries(values), faults: faults.map(({ code }) => code) }
}

const allArguments = catalogue.entries.flatMap((entry) =>
  Object.entries(entry.command.args.shape).map(([key, schema]) => ({
    entry,
    key,
    options: describeArg(schema as z.ZodType).options,
  })),
)

describe('a line for a Spanish reader', () => {
  test.each([
    ['vm set web memory:8G', 'vm cambiar web memoria:8G'],
    ['/pve ha group create web pve1:2,pve2:1 restricted:true', '/pve ha grupo crear web pve1:2,pve2:1 restringido:sí'],
    ['vm cdrom web1 eject', 'vm cdrom web1 expulsar'],
    ['drill run pve2 --kind power --explain', 'simulacro ejecutar pve2 --tipo energía --explicar'],
    ['vm start power', 'vm iniciar power'],
    ['incident note i-4f2a9c power is off', 'incidente nota i-4f2a9c power is off'],
    [
      'vm snapshot web1 stop description:"🙂 name:all" memory:false',
      'vm instantánea web1 stop descripción:"🙂 name:all" memoria:no',
    ],
    ['vm replicate web1 to:NODO', 'vm replicar web1 a:NODO'],
    [
      'storage update nas content:iso,backup nodes:all',
      'almacenamiento actualizar nas contenido:iso,respaldo nodos:todos',
    ],
    ['help node drain', 'ayuda nodo vaciar'],
    ['help backup', 'ayuda respaldo'],
    ['qm start 100', 'qm start 100'],
    ['vm start "web', 'vm start "web'],
  ])('%s is written %s', (english, spanish) => expect(spell(english)).toBe(spanish))

  test('an English reader gets the line as it is', () => {
    expect(spellLine('vm set web memory:8G', 'en', catalogue)).toBe('vm set web memory:8G')
  })

  test('every example is the same order in Spanish', () => {
    for (const entry of catalogue.entries.filter(({ path }) => path !== 'help')) {
      for (const { input } of entry.command.examples) {
        const line = input.replace(entry.file, entry.path)
        if (catalogue.findExact(tokenize(line))) expect(orderOf(spell(line)), line).toEqual(orderOf(line))
      }
    }
  })

  test('every command, key and option is written in Spanish and read back', () => {
    for (const { entry, key, options } of allArguments.filter(({ entry }) => entry.path !== 'help')) {
      for (const option of options ?? ['x1']) {
        const line = `${entry.path} ${key}:${option}`
        const spanish = `${spellPath(entry, 'es', catalogue)} ${spellKey(key, 'es')}:${spellOption(option, 'es')}`
        expect(spell(line)).toBe(spanish)
        expect(orderOf(spanish), spanish).toEqual(orderOf(line))
      }
    }
  })

  test('only technical terms and words that both languages share stay English', () => {
    const shared = `vm ct ha ceph cluster realm osd nic plan info quorum cdrom
      balloon base bus cidr cpu datastore dns failback fqdn fsname gateway guest guests host id ip iso local monhost mtu namespace
      pool portal root thinpool tokens url vg vlan vmid vmids wakeonlan
      a b c d ad ldap ldaps ldap+starttls markdown json zfs failover bond broadcast active-backup balance-rr balance-xor balance-tlb
      balance-alb nfs cifs iscsi lvm lvmthin zfspool dir rbd cephfs pbs vztmpl snippets rootdir linux scsi virtio sata ide raw
      enter esc tab shift ctrl-c moodle canvas`
    const englishWords = [
      ...catalogue.entries.flatMap((entry) =>
        spellPath(entry, 'es', catalogue)
          .split(' ')
          .filter((word) => entry.path.split(' ').includes(word)),
      ),
      ...allArguments.map(({ key }) => key).filter((key) => spellKey(key, 'es') === key),
      ...allArguments.flatMap(({ options = [] }) => options).filter((option) => spellOption(option, 'es') === option),
    ]

    const unexpected = englishWords.filter((word) => !/\d/.test(word) && !shared.split(/\s+/).includes(word))
    expect([...new Set(unexpected)]).toEqual([])
  })
})

describe('a line typed in Spanish', () => {
  test.each([
    [
      'nodo red pve1 vmbr1 tipo:puente direccion:10.0.0.1/24',
      'node network pve1 vmbr1 type:bridge address:10.0.0.1/24',
    ],
    ['vm crear web --núcleos 2 memoria: 4 GB', 'vm create web cores:2 memory:4G'],
    ['vm disco ampliar web1 TAMAÑO = +5G', 'vm disk resize web1 size:+5G'],
    ['ha ajustar web1 estado:detenida grupo:ninguno', 'ha set web1 state:stopped group:none'],
    ['respaldo crear web1 modo:detener clúster:lab', 'backup run web1 mode:stop cluster:lab'],
    ['resumen apagado', 'brief off'],
    ['clase cortar nodo:pve1 red', 'class cut pve1 network'],
  ])('%s means %s', (spanish, english) => expect(orderOf(spanish)).toEqual(orderOf(english)))

  test.each([
    ['incidente resolver motivo: falló el disco', { why: 'motivo: falló el disco' }],
    ['incidente resolver i-1 era el motivo:calor', { why: 'era el motivo:calor' }],
    ['vm cdrom web1 almacenamiento:iso/a.iso', { disc: 'almacenamiento:iso/a.iso' }],
    ['vm crear red disco: almacenamiento:32G', { name: 'red', disk: { storage: 'almacenamiento' } }],
  ])('%s keeps its names and its text', (line, values) => expect(orderOf(line)).toMatchObject({ values, faults: [] }))
})
