// Writes the reference of the C++ API as Markdown, for scripts/write-reference:
//
//     node scripts/api_reference.js DIRECTORY
//
// It keeps the public declarations with their comments, and drops function bodies, private
// members and internal namespaces. This is no parser of C++: it relies on clang-format.
import {mkdirSync, readFileSync, writeFileSync} from 'node:fs';

/** The headers that applications need: name, purpose, and the headers that come with it. */
const pages = [
  ['node', 'start a node, and spawn its groups', 'log tls'],
  ['group', 'send requests to a group, and handle their errors',
   'error client client_membership requests change configuration types bytes time'],
  ['typed_machine', 'write a state machine',
   'state_machine fields stored_as machine_version'],
  ['once', 'have a command applied once', ''],
  ['read_mode', 'choose how recent a read must be', ''],
  ['feed', 'follow the state or the commands of a group', ''],
  ['timers', 'set timers in a state machine', 'timer_table'],
  ['outbox', 'send commands to other groups', 'outbox_port'],
  ['next_version', 'write a new version of a state machine', ''],
  ['while_leading', 'run an actor only at the leader', ''],
  ['catalog', 'create, move and remove groups', 'catalog_handle catalog_overview'],
  ['status', 'inspect a member', 'symptoms'],
  ['explain', 'find out why something waits', ''],
  ['metrics', 'feed a monitoring library of your own', ''],
  ['export_metrics', 'copy metrics to the registry of CAF 1.x', ''],
  ['remote_group', 'use a group from another process, optionally with TLS and tokens', ''],
  ['remote_catalog', 'use a catalog from another process', ''],
  ['remote_tls', 'keep TLS working with clients or members of 0.3.0; new programs use '
   + '`remote_port_options` and `remote_client_options`', ''],
  ['task', 'send requests with `co_await`', ''],
  ['admin', 'serve a console, metrics and health checks', 'admin/reporter'],
  ['admin/as_json', 'offer commands and queries as JSON', ''],
  ['backup', 'save and restore groups', 'backup/restore_steps offline/found_cluster'],
  ['restored_state', 'begin a cluster with a restored state', ''],
  ['recovery', 'recover a cluster that has lost its majority', ''],
  ['testing/machine_trial', 'test a state machine in the simulation', ''],
  ['testing/message_trial', 'test messages between groups in the simulation', ''],
];

const origin = 'Generated from the headers by `scripts/write-reference`.';
/** Assertions, forward declarations, and stand-ins that only shorten compile errors. */
const leftOut = /^\s*(static_assert|extern template|(class|struct) \w+;|.*\nrequires\(!)/;
const typeName = /^\s*(?:struct|class|enum class) (?:\[\[\w+\]\] )?(\w+)(?!\w*[,>])/m;

/** @param {string} header */
function sourceOf(header) {
  const url = new URL(`../libcaf_raft/caf/raft/${header}.hpp`, import.meta.url);
  return readFileSync(url, 'utf8');
}

/**
 * Replaces comments and literals by spaces, so that brackets can be counted.
 * @param {string} code
 */
function masked(code) {
  return code.replace(/\/\/.*|"(\\.|[^"\\])*"|'(\\.|[^'\\])'/g, x => ' '.repeat(x.length));
}

/**
 * Splits a scope into its declarations, each with the comment above it.
 * @param {string} scope
 */
function declarationsIn(scope) {
  const result = [];
  let comment = '', code = '', depth = 0;
  for (const line of scope.split('\n')) {
    const bare = masked(line).trim();
    if (!code && !bare) {
      comment = /^\s*\/\/\//.test(line) ? `${comment}${line}\n` : line ? comment : '';
      continue;
    }
    code += `${line}\n`;
    depth += bare.split(/[({]/).length - bare.split(/[)}]/).length;
    const isMacro = /^\s*[A-Z_]+\(/.test(code);
    if (depth === 0 && (isMacro || /[;}]$|^\w+:$/.test(bare))) {
      if (!isMacro && !leftOut.test(code))
        result.push({comment, code: code.trimEnd()});
      comment = code = '';
    }
  }
  if (code)
    throw new Error(`cannot find the end of this declaration:\n${code}`);
  return result;
}

/**
 * Splits a definition at its last pair of braces.
 * @param {string} code
 */
function partsOf(code) {
  const bare = masked(code);
  const end = bare.lastIndexOf('}');
  let begin = end;
  for (let depth = 1; depth > 0 && begin > 0;) {
    begin--;
    depth += Number(bare[begin] === '}') - Number(bare[begin] === '{');
  }
  return {head: code.slice(0, begin).trimEnd(), body: code.slice(begin + 1, end)};
}

/**
 * Returns a declaration without function bodies and private members.
 * @param {string} code
 * @returns {string}
 */
function interfaceOf(code) {
  const {head, body} = partsOf(code);
  if (code.endsWith('}'))
    return `${head.replace(/\s+: [^]*/, '')};`;
  const keyword = /^( *)(struct|class) /m.exec(head);
  if (!keyword || !code.endsWith('};') || !body.trim())
    return code;
  let isPublic = keyword[2] === 'struct';
  const lines = [`${head} {`, ...isPublic ? [] : [`${keyword[1]}public:`]];
  let gap = '';
  for (const member of declarationsIn(body)) {
    if (member.code.endsWith(':')) {
      isPublic = member.code.trim() === 'public:';
    } else if (isPublic) {
      lines.push(gap + member.comment + interfaceOf(member.code));
      gap = member.code.includes('(') ? '\n' : '';
    }
  }
  return `${lines.join('\n')}\n${keyword[1]}};`;
}

/** @param {string} code */
function nameOf(code) {
  const bare = masked(code).replace(/^template <[^]*?>\n/, '');
  const found = typeName.exec(bare) ?? /^(?:using|concept) (\w+)/.exec(bare)
    ?? /(operator\W+?|\b(?!decltype|requires)\w+)(?:[({;]|\s+= )/.exec(bare);
  if (!found)
    throw new Error(`cannot find the name of this declaration:\n${code}`);
  return found[1];
}

/** @param {string} code */
function fenced(code) {
  return ['```c++', code.replace(/^ *\/\/ NOLINT.*\n/gm, '').trimEnd(), '```'].join('\n');
}

/** @param {string} comment */
function markdownOf(comment) {
  const [text, ...tags] = comment.replace(/^\/\/\/ ?/gm, '').split(/^@/m);
  const items = tags.map(tag => `- ${tag.trim().replace(/\n\s*/g, '\n  ')
    .replace(/^t?param (\w+(?:, ?\w+)*)\s+/, '`$1`: ')
    .replace(/^returns/, 'Returns:').replace(/^throws/, 'Throws')
    .replace(/^pre\b/, 'Requires:').replace(/^see (\w+)/, 'See `$1`')}`);
  const prose = text.replace(/^ {4}.*\n(\n? {4}.*\n)*/gm,
                             x => `${fenced(x.replace(/^ {4}/gm, ''))}\n`);
  return `${prose.trimEnd()}\n\n${items.join('\n')}`.trim()
    .replace(/\bdocs\/([\w/]+\.md)/g, '[$1](../../$1)');
}

/**
 * Returns the paragraphs for a namespace. Overloads share a heading.
 * @param {string} scope
 * @param {string} prefix
 * @returns {string[]}
 */
function paragraphsOf(scope, prefix) {
  const result = [];
  let previous = '';
  for (const {comment, code} of declarationsIn(scope)) {
    const space = /^namespace ([\w:]+) \{/.exec(code)?.[1];
    if (space) {
      if (!/\b(detail|compat|std)\b/.test(space))
        result.push(...paragraphsOf(partsOf(code).body,
                                    `${prefix}${space.replace('::by_name', '')}::`));
    } else if (prefix.startsWith('caf::raft::') && !code.startsWith('using namespace')) {
      const shown = interfaceOf(code);
      const name = prefix.replace('caf::raft::', '') + nameOf(shown);
      if (name !== previous)
        result.push(`### \`${name}\``);
      previous = name;
      result.push(markdownOf(comment), fenced(shown));
    }
  }
  return result.filter(Boolean);
}

/** @param {string} header */
function sectionOf(header) {
  const paragraphs = paragraphsOf(sourceOf(header).replace(/^#(.*\\\n)*.*\n/gm, ''), '');
  if (paragraphs.length === 0)
    throw new Error(`${header}.hpp declares nothing`);
  return [`## \`${header}.hpp\``, ...paragraphs].join('\n\n');
}

/** @param {string} header */
function pathOf(header) {
  return `api/${header.replace(/.*\//, '')}.md`;
}

/**
 * Returns the table of the headers that all.hpp includes, or of the others.
 * @param {boolean} isInAll
 */
function tableOf(isInAll) {
  const included = new Set(['all']);
  for (const header of included)
    for (const [, name] of sourceOf(header).matchAll(/^#include "caf\/raft\/(\w+)\.hpp"/gm))
      included.add(name);
  const rows = pages.filter(([header]) => included.has(header) === isInAll)
    .map(([header, purpose]) => `| [\`${header}.hpp\`](${pathOf(header)}) | ${purpose} |`);
  return ['| header | use it to |', '| --- | --- |', ...rows].join('\n');
}

const directory = process.argv[2];
if (!directory)
  throw new Error('usage: node scripts/api_reference.js DIRECTORY');
mkdirSync(`${directory}/api`, {recursive: true});
for (const [header, purpose, others] of pages) {
  writeFileSync(`${directory}/${pathOf(header)}`, `# \`caf/raft/${header}.hpp\`

Use this header to ${purpose}. All names are in \`caf::raft\`.
${origin} See also [the other headers](../api.md).

${[header, ...others.split(' ')].filter(Boolean).map(sectionOf).join('\n\n')}
`);
}
writeFileSync(`${directory}/api.md`, `# The C++ API

${origin}

Most applications include only \`caf/raft/all.hpp\`. It brings [the settings](settings.md),
the macro [\`CAF_RAFT_REGISTER\`](../library/embedding.md#registration), and these headers:

${tableOf(true)}

Include the following headers yourself if you need them. They are in \`caf/raft/\`, too.

${tableOf(false)}

## The other installed headers

| folder | who needs it |
| --- | --- |
| \`testing/\` | tests that [run a simulated cluster themselves](../library/testing_your_machine.md) |
| \`admin/\`, \`http/\`, \`support/\`, \`offline/\`, \`backup/\` | programs that build their own server and tools, as kvnode does |
| \`compat/\`, \`data/\`, \`detail/\`, \`handle/\` | only the other headers; what they declare may change |

For HTML pages that also cover \`testing/\` and \`offline/\`, run \`scripts/write-reference\`
after a build, and open \`build/api/annotated.html\`.
`);
