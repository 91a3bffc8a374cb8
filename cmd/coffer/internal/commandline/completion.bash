# Completion of coffer's command lines for bash: source <(coffer completion bash)
_coffer() {
	# Bash splits words at : and =, too. Words without a space between them are one.
	local words=() n=0 i word line=$COMP_LINE
	for ((i = 0; i <= COMP_CWORD; i++)); do
		word=${COMP_WORDS[i]}
		if ((i > 0)) && [[ $line != [[:space:]]* && -n $line ]]; then
			words[n]+=$word
		else
			((i > 0)) && ((n += 1))
			words[n]=$word
			line=${line#"${line%%[![:space:]]*}"}
		fi
		line=${line#"$word"}
	done
	local begun=${words[n]}
	local kept=${begun%"${begun##*[:=]}"} # bash keeps what stands before the last of them
	local IFS=$'\n'
	COMPREPLY=($("${words[0]/#\~/$HOME}" completion bash -- "${words[@]:1}" 2>/dev/null))
	COMPREPLY=("${COMPREPLY[@]#"$kept"}")
}
complete -o bashdefault -o default -F _coffer coffer
