import fc from 'fast-check'
import { expect, test } from 'vitest'
import { languageOfLine } from '../../../src/dialog/resolver/guess-line.ts'
import { interpret } from '../../../src/dialog/resolver/interpret.ts'
import { readLine } from '../../../src/orders/read-order.ts'
import { catalogue } from '../../commands/fixtures/harness.ts'
import { inventory } from './inventory.ts'

const candidatesOf = (typed: string) => interpret(typed, catalogue, inventory, ['ana', 'luis']).candidates

test.each([
  ['db', 'vm show db'],
  ['pve2', 'node status pve2'],
  ['dns', 'ct show dns'],
  ['vms', 'vm list'],
  ['list vms', 'vm list'],
  ['template list', 'vm list template:true'],
  ['create a vm called app from the template', 'vm create app template:debian-12-template'],
  ['which vms are in the pool students', 'vm list pool:students'],
  ['create a vm called app in the students pool', 'vm create app pool:students'],
  ['list the vms with the tag lab', 'vm list tag:lab'],
  ['vm top', 'top'],
  ['ip db', 'vm show db'],
  ["what's going on", 'status'],
  ['incident list all', 'incident list all:true'],
  ['why is web down?', 'why web'],
  ['¿por qué está apagada web?', 'why web'],
  ['¿Todo bien?', 'status'],
  ['¡Hola, Quorum!', 'hello'],
  ['gracias', 'hello thanks'],
  ['help me', 'help'],
  ['help vm creat', 'help vm create'],
  ['¿Qué puedes hacer?', 'help'],
  ['¿qué es un clúster?', 'glossary Clúster'],
  ['qué pasa si apago pve2', 'impact pve2 kind:shutdown'],
  ['strage list', 'storage list'],
  ['vm lsitar', 'vm list'],
  ['vmcreate', 'vm create'],
  ['vm creat', 'vm create'],
  ['vm info web', 'vm show web'],
  ['vm remove web', 'vm delete web'],
  ['vm mover web', 'vm migrate web'],
  ['vm backup web', 'backup run web'],
  ['vm strat web', 'vm start web'],
  ['restart dns', 'ct reboot dns'],
  ['rebot wbe', 'vm reboot web'],
  ['node start web', 'vm start web'],
  ['apagar pve1', 'node shutdown pve1'],
  ['power on pve3', 'node wake pve3'],
  ['turn web off', 'vm shutdown web'],
  ['reboot node 2', 'node reboot pve2'],
  ['agrega 20gb a db', 'vm disk resize db +20G'],
  ['vm apagar pve1', 'node shutdown pve1'],
  ['shut down the vms on pve1', 'vm shutdown node:pve1'],
  ['note pve3 does not boot if the NAS is off', 'incident note pve3 does not boot if the NAS is off'],
  ['back up db every day at 3', 'backup schedule db 03:00'],
  ['close the incident', 'incident resolve'],
  ['kill web', 'vm stop web'],
  ['test shutdown pve2', 'drill run pve2'],
  ['node shutdown pve2 test', 'drill run pve2'],
  ['node add pve4', 'cluster join pve4'],
  ['vm migrar web a pve3', 'vm migrate web pve3'],
  ['move web from pve1 to pve3', 'vm migrate web pve3'],
  ['move web off pve1', 'vm migrate web'],
  ['restart web and db', 'vm reboot vmids:100,101'],
  ['restart pve1 because web hangs', 'node reboot pve1'],
  ['web is slow, restart it', 'vm reboot web'],
  ['note pve3 PSU is dead', 'incident note pve3 PSU is dead'],
  ['create vm web1 debian 4G ram 40G disk', 'vm create web1 template:debian-12-template memory:4G disk:40G'],
  ['create vm web1 disk 40G ram 4G', 'vm create web1 memory:4G disk:40G'],
  ['add 4gb ram to web', 'vm set web memory:6G'],
  ['give db 2 more cores', 'vm set db cores:4'],
  ['reduce the memory of web by 512mb', 'vm set web memory:1536M'],
  ['add a 10G disk to web', 'vm disk add web 10G'],
  ['add 10G to the disk of web', 'vm disk resize web +10G'],
  ['qm set 100 --memory 4096 --cores 4', 'vm set 100 memory:4096 cores:4'],
  ['qm clone 9000 300 --name test1', 'vm clone 9000 test1 vmid:300'],
  ['ha-manager migrate vm:100 pve2', 'ha migrate 100 pve2'],
  ['kubectl cordon pve2', 'node drain pve2'],
  ['how do I make a vm', 'help vm create'],
  ['move everything back', 'ha failback'],
  ['regresar las vms a su nodo original', 'ha failback'],
  ['move web back to pve2', 'vm migrate web pve2'],
  ['restart web for ana', 'vm reboot web'],
  ['can you page luis please', 'page luis'],
  ['ack the page', 'incident ack'],
  ['vm list page 2', 'vm list'],
  ['just woke up whats going on', 'status'],
  ['ultimas 100 lineas del log de pve2', 'node log pve2 lines:100'],
  ['corosync log of pve2, last 2 hours', 'node log pve2 since:2h service:corosync'],
  ['que ha pasado desde las 8', 'recap since:08:00'],
])('"%s" means %s', (typed, line) => {
  expect(candidatesOf(typed)[0]?.line).toBe(line)
})

test.each([
  'restart web, not db',
  'if web is down, restart it',
  'i restarted web',
  'i shut down web',
  'someone deleted files',
  'should i reboot pve2',
  'does web have 8gb ram?',
  'web has 8gb of ram',
  'delete old files',
  'delete file',
  'delete fiels',
  'remove web from the load balancer',
  'stop the backup of web',
  'stop migrating web',
  'cancel the reboot of web',
  'keep web running',
  'restart the cluster',
  "don't move them back",
  'avísame cuando termine',
  'ya le avise a luis',
  'quien llamo a ana',
  'notify ana if web goes down',
  'call ana tomorrow',
  'alerts for ana',
  'ana is back',
  'ct reset',
  'reset db password',
  'delete web cache',
  'restart nginx on web',
  'reinicia apache en web',
  'create a ticket',
  'stop it',
  'turn web off, web9',
  'delete web but the disks',
  'move web from pve3',
  'create a vm called app from the alpine template',
  'create a vm called app from the ubuntu iso',
  'last backup of db',
  'recommend a good movie',
  'no reinicies db',
  'apagaste web?',
  'se reinició web',
  'ya reinicié db',
])('"%s" offers no change', (typed) => {
  expect(candidatesOf(typed).filter(({ isChange }) => isChange)).toEqual([])
})

test('a guest that is called like a command is still a guest', () => {
  const guests = [...inventory.guests, { ...inventory.guests[0]!, vmid: 300, name: 'backup' }]
  const lineOf = (typed: string) => interpret(typed, catalogue, { ...inventory, guests }).candidates[0]?.line

  expect(['restart backup', 'backup web', 'backup backup'].map(lineOf)).toEqual([
    'vm reboot backup',
    'backup run web',
    'backup run backup',
  ])
})

test.each([
  ['reinicia web', 'es'],
  ['vm lsitar', 'es'],
  ['good morning', 'en'],
  ['where is the db', 'en'],
  ['restart web', undefined],
  ['docker ps', undefined],
])('the language of "%s" is %s', (typed, language) => {
  expect(languageOfLine(typed, catalogue)).toBe(language)
})

test('any words lead to at most three lines, each of which is an exact command', () => {
  const known = [
    ...catalogue.entries.flatMap(({ path }) => path.split(' ')),
    'web',
    'pve2',
    '4G',
    'to',
    '--name',
    'a:b',
  ]
  const word = fc.oneof(fc.constantFrom(...known, 'constructor', '"', '`'), fc.string({ maxLength: 10 }))

  fc.assert(
    fc.property(fc.array(word, { maxLength: 6 }), (words) => {
      const candidates = candidatesOf(words.join(' '))
      expect(candidates.length).toBeLessThanOrEqual(3)
      for (const { line, entry } of candidates) expect(readLine(line, catalogue).entry).toBe(entry)
    }),
    { numRuns: 500 },
  )
})
