# Makes a manual page from a template. Options and commands come from the program itself:
# a line `@options` stands for the options that `PROGRAM --help` lists, and `@commands`
# for a section about each command. CLI11 prints them in two columns; the second one
# begins at character 31.
#
#     awk -v program=build/kvctl -v version=0.2.0 -f man_page.awk kvctl.1.in

function escaped(text) {
  gsub(/\\/, "\\e", text)
  gsub(/-/, "\\-", text)
  return text ~ /^[.']/ ? "\\&" text : text
}

# Runs PROGRAM ARGUMENTS --help. Sets lines[1..n] to its output and returns n.
function read_help(arguments, lines,  command, line, n) {
  command = "\"" program "\"" arguments " --help"
  while ((command | getline line) > 0)
    lines[++n] = line
  close(command)
  if (n == 0) {
    print "man_page.awk: cannot run " command >"/dev/stderr"
    exit 1
  }
  return n
}

# Prints a line of the first column as the beginning of a paragraph. `N=1` is a value with
# its default, which goes to the end of the text.
function show_item(name, text,  blank, values, equals) {
  blank = index(name, " ")
  values = blank ? substr(name, blank + 1) : ""
  name = blank ? substr(name, 1, blank - 1) : name
  sub(/,/, ", ", name)
  equals = index(values, "=")
  if (equals) {
    text = text " [" substr(values, equals + 1) "]"
    values = substr(values, 1, equals - 1)
  }
  print ".TP"
  print "\\fB" escaped(name) "\\fR" (values ? " \\fI" escaped(values) "\\fR" : "")
  print escaped(text)
}

# Prints the options and arguments in the output of --help. Those of a command are without
# the ones that all commands have.
function show_options(lines, n, of_command,  i, group, is_long, name, text) {
  for (i = 1; i <= n; i++) {
    if (lines[i] ~ /^[A-Z][A-Za-z ]*:$/)
      group = lines[i]
    if (lines[i] !~ /^  [^ ]/ || !group || group == "Commands:")
      continue
    # A long name has a line of its own.
    is_long = substr(lines[i] " ", 30, 1) != " "
    name = substr(lines[i], 3, is_long ? 1000 : 28)
    text = is_long ? "" : substr(lines[i], 31)
    while (i < n && substr(lines[i + 1], 1, 30) == sprintf("%30s", ""))
      text = text (text ? " " : "") substr(lines[++i], 31)
    sub(/ +$/, "", name)
    if (!of_command || (group != "Common options:" && name !~ /--help$/))
      show_item(name, text)
  }
}

# Prints a section about each command, and about each of its commands.
function show_commands(arguments,  lines, n, i, group, words, names, count, help, size,
                       others) {
  n = read_help(arguments, lines)
  for (i = 1; i <= n; i++) {
    if (lines[i] ~ /^[A-Z][A-Za-z ]*:$/)
      group = lines[i]
    else if (group == "Commands:" && lines[i] ~ /^  [^ ]/) {
      # Other names follow the first one, after commas.
      split(lines[i], words, "  +")
      names[++count] = words[2]
      sub(/,.*/, "", names[count])
      others[count] = substr(words[2], length(names[count]) + 3)
    }
  }
  for (i = 1; i <= count; i++) {
    delete help
    size = read_help(arguments " " names[i], help)
    sub(/^Usage: /, "", help[2])
    sub(/ \[OPTIONS\]/, "", help[2])
    print ".SS " escaped(help[2])
    print escaped(help[1]) "." (others[i] ? " Also: " others[i] "." : "")
    show_options(help, size, 1)
    show_commands(arguments " " names[i])
  }
}

/^@options$/ {
  size = read_help("", help)
  show_options(help, size, 0)
  next
}
/^@commands$/ {
  show_commands("")
  next
}
{
  gsub(/@version@/, version)
  print
}
