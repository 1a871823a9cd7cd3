# Completes the commands and options of kvctl in bash, as --help lists them.

# _kvctl_words KVCTL [COMMAND...]: prints what may follow the command.
_kvctl_words() {
  "$@" --help 2>/dev/null \
    | sed -nE 's/^  ([a-z][a-z-]*(, [a-z-]+)*) .*/\1/p; s/^  (-[a-z],)?(--[a-z-]+).*/\2/p' \
    | tr -d , | tr '\n' ' '
}

_kvctl() {
  local current=${COMP_WORDS[COMP_CWORD]} word words before='' command=("$1")
  case ${COMP_WORDS[COMP_CWORD - 1]} in
    --consistency) words="linearizable lease at-least: at-most: local" ;;
    --group) words= ;;
    -o | --output) words="json text" ;;
    -f | --file | --token-file | --tls-ca | --tls-cert | --tls-key)
      mapfile -t COMPREPLY < <(compgen -f -- "$current")
      # Completes directories with a slash, and quotes spaces.
      compopt -o filenames
      return
      ;;
    *)
      words=$(_kvctl_words "${command[@]}")
      for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        # A group may have the name of a command.
        if [[ $word != -* && $word != help && $before != --group \
          && " $words" == *" $word "* ]]; then
          command+=("$word")
          words=$(_kvctl_words "${command[@]}")
        fi
        before=$word
      done
      if [[ ${command[1]-} == backup && $current != -* ]]; then
        compopt -o default
        [[ $current ]] || words=
      elif [[ ${command[*]:1} =~ ^(txn|support|import|catalog\ (backup|verify|restore))$ \
        && $current != -* ]]; then
        compopt -o default
        words=
      fi
      ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}
complete -F _kvctl kvctl
